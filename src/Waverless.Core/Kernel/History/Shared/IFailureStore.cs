using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>Stores the history records of failed invocations for all nodes. Thread-safe.</summary>
/// <remarks>All methods can be repeated, and fail with <see cref="StorageException"/>.</remarks>
internal interface IFailureStore
{
    /// <summary>Stores records, except those of deleted generations.</summary>
    Task AppendAsync(IReadOnlyList<FailureRecord> records);

    /// <summary>Passes records to a search, newest first.</summary>
    /// <param name="search">Selects the records.</param>
    /// <param name="filter">Conditions by which the store may skip records.</param>
    /// <param name="id">Id of the only record that is needed. Null for any id.</param>
    Task ReadAsync(IHistorySearch search, HistoryFilter filter, HistoryId? id);

    /// <summary>Deletes the records before a time, and the oldest records above a total size.</summary>
    Task TrimAsync(long oldestMicros, long bytesMax);

    /// <summary>Removes the inputs, outputs, errors and log lines from the records of an app.</summary>
    /// <param name="app">The app.</param>
    /// <param name="used">Selects the records that have used these keys. Null for all.</param>
    Task RedactAsync(string app, UsedKeys? used);

    /// <summary>Deletes the records of an app's earlier generations, and rejects further ones.</summary>
    Task DeleteAsync(string app, long generation);

    /// <summary>Deletes selected records of all apps.</summary>
    Task DeleteAsync(Predicate<HistoryEntry> isSelected);
}

/// <summary>An encoded history entry, with its app and <see cref="Apps.AppGeneration"/>.</summary>
internal readonly record struct FailureRecord(string App, long Generation, byte[] Bytes);

/// <summary>The store and the limits of a <see cref="SharedHistory"/>.</summary>
internal sealed record SharedHistorySettings(
    IFailureStore Store,
    long BytesMax,
    TimeSpan Retention
);
