#pragma once
// BudgetShare: an amount that was taken from a ByteBudget, and goes back when the share ends.
// Owned by one task, on the loop of the budget. A task that fails or is cancelled also gives back.

#include <cstdint>
#include <memory>
#include <utility>

#include "core/env/run_concurrently.h"

namespace dogfs::nodes {

class BudgetShare {
 public:
  BudgetShare() = default;
  BudgetShare(const BudgetShare&) = delete;
  BudgetShare& operator=(const BudgetShare&) = delete;
  ~BudgetShare() {
    if (budget_) budget_->give_back(amount_);
  }

  // Call it at most once. Without a budget or an amount, it takes nothing and does not wait.
  Task<> take(std::shared_ptr<ByteBudget> budget, uint64_t amount) {
    if (!budget || amount == 0) co_return;
    co_await budget->take(amount);
    amount_ = amount;
    budget_ = std::move(budget);
  }

 private:
  std::shared_ptr<ByteBudget> budget_;
  uint64_t amount_ = 0;
};

}  // namespace dogfs::nodes
