using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Storage.Diagnostics;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        2000,
        LogLevel.Error,
        "The disk is full. Writes are rejected until there is free space; reads still work. {Reason}"
    )]
    public static partial void Full(ILogger logger, string? reason);

    [LoggerMessage(
        2001,
        LogLevel.Information,
        "The disk has free space again. Writes are accepted."
    )]
    public static partial void Serving(ILogger logger);

    [LoggerMessage(
        2002,
        LogLevel.Critical,
        "The disk failed. Writes are rejected until the node is restarted. {Reason}"
    )]
    public static partial void Stopped(ILogger logger, string? reason);

    [LoggerMessage(
        2003,
        LogLevel.Warning,
        "The invocation history cannot be stored in {Folder}. The node runs without it."
    )]
    public static partial void HistoryUnusable(ILogger logger, Exception e, string folder);

    [LoggerMessage(
        2004,
        LogLevel.Warning,
        "{Count} finished invocations could not be written to the history."
    )]
    public static partial void HistoryNotWritten(ILogger logger, Exception e, int count);

    [LoggerMessage(
        2005,
        LogLevel.Warning,
        "The checkpoint of {Partition} in the database failed and will be retried. {Reason}"
    )]
    public static partial void CheckpointFailed(
        ILogger logger,
        Kv.PartitionId partition,
        string reason
    );

    [LoggerMessage(
        2010,
        LogLevel.Information,
        "The data folder {Folder} is in use by {Owner}. Waiting up to {Timeout} for that process to stop."
    )]
    public static partial void WaitingForFolder(
        ILogger logger,
        string folder,
        string owner,
        TimeSpan timeout
    );

    [LoggerMessage(
        2011,
        LogLevel.Warning,
        "The store in {Folder} has lost acknowledged commits with at least {Changes} changed records. The "
            + "store was not closed, and the system may have stopped before the commits were on disk. The "
            + "node continues without them. To survive a power failure, set 'Waverless:Durability' to 'Disk'."
    )]
    public static partial void CommitsLost(ILogger logger, string folder, ulong changes);

    [LoggerMessage(
        2012,
        LogLevel.Information,
        "The store in {Folder} was not closed. If the system has crashed or lost power, the last commits may "
            + "be lost. To survive a power failure, set 'Waverless:Durability' to 'Disk'."
    )]
    public static partial void CommitsMayBeLost(ILogger logger, string folder);

    [LoggerMessage(
        2013,
        LogLevel.Warning,
        "The file LASTWRITE in {Folder} was missing or damaged, so the node cannot detect whether the last "
            + "commits are lost. Check the disk and the newest data."
    )]
    public static partial void MarkDamaged(ILogger logger, string folder);

    [LoggerMessage(
        2014,
        LogLevel.Warning,
        "An unfinished restore of an earlier version was completed. The replaced data is in {Folder}, and "
            + "can be newer. To use that data, stop the node and replace the data folder's subfolders with "
            + "those in that folder. Then, or to keep the restored data, delete that folder."
    )]
    public static partial void ReplacedStoreKept(ILogger logger, string folder);

    [LoggerMessage(
        2015,
        LogLevel.Warning,
        "The copies of partitions in {Folder} cannot be used, so the partitions are loaded from the "
            + "database. {Reason}"
    )]
    public static partial void CopiesNotKept(ILogger logger, string folder, string reason);

    [LoggerMessage(
        2016,
        LogLevel.Warning,
        "An erasure in {Partition} has kept objects in the bucket, because this store is a copy or a "
            + "restore of the store that wrote them. If that store no longer exists, delete them: {Objects}"
    )]
    public static partial void ForeignObjectsKept(
        ILogger logger,
        Kv.PartitionId partition,
        string objects
    );
}
