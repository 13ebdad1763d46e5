namespace Waverless.Storage.Backups;

/// <summary>Steps of a restore. Tests simulate a crash after each step.</summary>
internal enum RestoreStep
{
    /// <summary>Some of the backup's files have been copied.</summary>
    Copying,

    /// <summary>All files are copied and match the manifest.</summary>
    Copied,

    /// <summary>The restored store has a new identity and is flushed to disk.</summary>
    Stamped,

    /// <summary>The restore is committed: the next open uses the new store.</summary>
    Decided,

    /// <summary>A part of the old store has been moved out of its folder.</summary>
    OldMoved,

    /// <summary>A part of the new store has been moved to its final folder.</summary>
    NewMoved,

    /// <summary>
    /// All parts are in their final folders. Only the old store remains to be deleted.
    /// </summary>
    Moved,
}
