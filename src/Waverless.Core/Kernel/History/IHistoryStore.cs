namespace Waverless.History;

/// <summary>
/// Stores the records of ended invocations in a ring buffer. The oldest records are deleted when
/// the buffer is full or when they expire. Thread-safe, but only one thread at a time may append.
/// </summary>
internal interface IHistoryStore : IDisposable
{
    /// <summary>Size of the stored records in bytes.</summary>
    long Bytes { get; }

    /// <summary>
    /// Opens the stored history. Called when the node has exclusive access to its data folder. Until
    /// this method is called, records are neither stored nor read.
    /// </summary>
    void Open();

    /// <summary>
    /// Stores records, oldest first. Stored records survive a crash of the process. Returns false
    /// if the records could not be stored.
    /// </summary>
    bool Append(IReadOnlyList<byte[]> records);

    /// <summary>
    /// Passes records to a search, newest first. Records that cannot match the search may be skipped.
    /// </summary>
    void Read(IHistorySearch search);

    /// <summary>Returns why searches omit stored files, with the fix. Null if none is omitted.</summary>
    string? FindGap() => null;

    /// <summary>Replaces records in place, and fills the rest of each with zeros.</summary>
    /// <param name="replace">Returns bytes that are not longer than the record, or null to keep it.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    void Overwrite(Func<ReadOnlySpan<byte>, byte[]?> replace);
}
