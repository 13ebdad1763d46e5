namespace Waverless.History;

/// <summary>A search through the history. Use a new instance for each search.</summary>
internal interface IHistorySearch
{
    /// <summary>
    /// Returns whether a range of history records may contain matches. The result for a range can
    /// change during the search.
    /// </summary>
    bool MayBeIn(HistoryRange range);

    /// <summary>Adds a record to the search results if it matches.</summary>
    /// <param name="record">Encoded record. Valid only during the call.</param>
    /// <returns>False if the search can skip all earlier records.</returns>
    bool Visit(ReadOnlySpan<byte> record);
}
