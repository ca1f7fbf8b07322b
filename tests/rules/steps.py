"""The writers and the later operations. Each takes a cell, changes the cell's file through one
interface, and returns the content that the file must then have."""

import os

from interfaces import xml_values


def put(cell):
    cell.via.command("put", "-", cell.path, given=(data := cell.new_data()))
    return data


def python_put(cell):
    cell.via.python.put(cell.path, data := cell.new_data())
    return data


def rest_put(cell):
    cell.via.rest("PUT", "/files" + cell.path, data := cell.new_data())
    return data


def s3_put(cell):
    cell.via.s3("PUT", cell.path, data := cell.new_data())
    return data


def upload_one_part(cell, body, headers):
    (upload,) = xml_values(cell.via.s3("POST", cell.path + "?uploads"), "UploadId")
    target = f"{cell.path}?uploadId={upload}"
    answer = cell.via.s3("PUT", target + "&partNumber=1", body, headers)
    (etag,) = xml_values(answer, "ETag") or [answer.headers["etag"]]
    cell.via.s3("POST", target, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber>"
                f"<ETag>{etag}</ETag></Part></CompleteMultipartUpload>".encode())


def s3_multipart(cell):
    upload_one_part(cell, data := cell.new_data(), {})
    return data


def mount_write(cell):
    cell.mounted.write_bytes(data := cell.new_data())
    return data


def append(cell):
    cell.via.command("append", "-", cell.path, given=(data := cell.new_data()))
    return cell.content + data


def mount_append(cell):
    with open(cell.mounted, "ab") as file:
        file.write(data := cell.new_data())
    return cell.content + data


def copy(cell):
    source, data = cell.new_source()
    cell.via.command("cp", source, cell.path)
    return data


def s3_copy(cell):
    source, data = cell.new_source()
    cell.via.s3("PUT", cell.path, headers={"x-amz-copy-source": source})
    return data


def s3_part_copy(cell):
    source, data = cell.new_source()
    upload_one_part(cell, b"", {"x-amz-copy-source": source})
    return data


def mount_copy(cell):
    source, data = cell.new_source()
    with open(cell.via.mounted(source), "rb") as read, open(cell.mounted, "wb") as written:
        while os.copy_file_range(read.fileno(), written.fileno(), len(data)):
            pass
    return data


def snapshot_restore(cell):
    source, data = cell.new_source()
    if cell.history:  # a restore brings the owner and mode of its source
        status = cell.mounted.stat()
        os.chown(cell.via.mounted(source), status.st_uid, status.st_gid)
        os.chmod(cell.via.mounted(source), status.st_mode)
    cell.via.python.create_snapshot(cell.setting.free, cell.name)
    try:
        cell.via.python.remove(source)
        cell.via.command("snapshot", "restore", source, cell.name, "--to", cell.path,
                         "--no-snapshot")
    finally:
        cell.via.python.delete_snapshot(cell.setting.free, cell.name)
    return data


def backup_restore(cell):
    source = f"{cell.setting.free}/{cell.name}"
    store = (source.replace("/", "_"), "--key-file", "backup.key")
    cell.via.python.mkdir(source)
    cell.via.python.put(source + "/file", data := cell.new_data())
    cell.via.command("backup", source, *store)
    cell.via.command("backup", "restore", *store, source + "/file", "--to", cell.path)
    return data


def rename(cell):
    source, data = cell.new_source()
    cell.via.command("mv", source, cell.path)
    return data


def mount_rename(cell):
    source, data = cell.new_source()
    os.rename(cell.via.mounted(source), cell.mounted)
    return data


def mount_link(cell):
    source, data = cell.new_source()
    os.link(cell.via.mounted(source), cell.mounted.with_name("link"))
    os.rename(cell.mounted.with_name("link"), cell.mounted)
    return data


def concatenate(cell):
    source, data = cell.new_source()
    cell.via.command("concat", cell.path, source)
    return cell.content + data


def truncate(cell):
    cell.via.command("truncate", cell.path, 5000)
    return cell.content[:5000]


def overwrite_in_two_commits(cell, name):
    with open(name, "r+b", buffering=0) as file:
        file.write(b"first")
        os.fsync(file.fileno())
        file.write(b"again")
    return b"firstagain" + cell.content[10:]


def mount_overwrite(cell):
    return overwrite_in_two_commits(cell, cell.mounted)


def overwrite_through_link(cell):
    os.link(cell.mounted, cell.mounted.with_name("other"))
    return overwrite_in_two_commits(cell, cell.mounted.with_name("other"))


def s3_put_while_open(cell):
    with open(cell.mounted, "r+b", buffering=0) as file:
        file.write(b"open")
        os.fsync(file.fileno())
        cell.history.append(b"open" + cell.content[4:])
        data = s3_put(cell)
        file.write(b"late")
    return data


def remove_and_restore(cell):
    if cell.setting.keeps_versions:
        marker = cell.via.s3("DELETE", cell.path).headers["x-amz-version-id"]
        cell.via.s3("DELETE", f"{cell.path}?versionId={marker}")
    else:
        cell.via.python.remove(cell.directory, recursive=True)
        cell.via.rest("POST", "/trash/restore", {"path": cell.directory})
    return cell.content


UPLOADS = [put, python_put, rest_put, s3_put, s3_multipart, mount_write, backup_restore]
COPIES = [copy, s3_copy, s3_part_copy, mount_copy]
NAMINGS = [rename, mount_rename, mount_link]  # the file keeps its blocks and attributes
WRITERS = [*UPLOADS, append, *COPIES, *NAMINGS, snapshot_restore]
LATER = [python_put, s3_put, s3_copy, mount_write, mount_rename, append, mount_append, concatenate,
         truncate, mount_overwrite, overwrite_through_link, s3_put_while_open, remove_and_restore]
