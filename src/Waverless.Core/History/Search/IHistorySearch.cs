namespace Waverless.History;

/// <summary>A search through the history. Use a new instance for each search.</summary>
internal interface IHistorySearch
{
    /// <summary>
    /// Returns whether a group of records may contain matches. The return value for a group can change
    /// as the search proceeds.
    /// </summary>
    bool MayBeIn(HistoryRange range);

    /// <summary>Adds a record to the search results if it matches.</summary>
    /// <param name="record">Encoded record. Valid only during the call.</param>
    /// <returns>False if the search can skip all earlier records.</returns>
    bool Visit(ReadOnlySpan<byte> record);
}
