using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Settings of an invocation that is repeated manually.</summary>
/// <param name="OriginalId">Id of the original invocation.</param>
/// <param name="Preview">
/// Receives the changes of a dry run, which are not committed. Null for a normal run.
/// </param>
internal sealed record Replay(HistoryId OriginalId, CommitPreview? Preview)
{
    /// <summary>Maximum number of log lines that the run of a draft returns.</summary>
    public const int DraftLinesMax = 1_000;

    /// <summary>The catalog with a version that is tried but not deployed. Null for other runs.</summary>
    public CatalogSnapshot? Draft { get; init; }
}
