#!/bin/bash
#SBATCH --job-name=dogfs-campaign
#SBATCH --array=1-16
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=2G
#SBATCH --requeue
# One part of a campaign, as a task of a Slurm job array that counts from 1:
#
#   sbatch --wait --array=1-16 tools/campaign/slurm.sbatch DIRECTORY SEEDS [SCENARIO]
#   dogfs sim campaign merge DIRECTORY
#
# The directory is shared. A task that is requeued goes on where it was. To go on after a time
# limit, submit the whole array again. DOGFS names another program.
set -euo pipefail
exec "${DOGFS:-dogfs}" sim campaign --dir "${1:?name the directory}" \
  --seeds "${2:?name the seeds}" \
  --part "$SLURM_ARRAY_TASK_ID/$SLURM_ARRAY_TASK_MAX" --jobs "${SLURM_CPUS_PER_TASK:-1}" "${@:3}"
