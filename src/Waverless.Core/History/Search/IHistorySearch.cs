namespace Waverless.History;

/// <summary>A search through the history. Use a new instance for each search.</summary>
internal interface IHistorySearch
{
    /// <summary>
    /// Returns whether a group of records may contain matches. The return value for a group can change
    /// as the search proceeds.
    /// </summary>
    bool MayBeIn(HistoryRange range);

    /// <summary>Checks a record and stores it if it is a result.</summary>
    /// <param name="record">Encoded record. Valid only during the call.</param>
    /// <returns>False if the records written before this one cannot be results.</returns>
    bool Visit(ReadOnlySpan<byte> record);
}
