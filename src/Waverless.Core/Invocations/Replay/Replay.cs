using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Settings of an invocation that is repeated manually.</summary>
/// <param name="OriginalId">Id of the original invocation.</param>
/// <param name="Preview">
/// Receives the changes of a dry run, which are not committed. Null for a normal run.
/// </param>
internal sealed record Replay(HistoryId OriginalId, CommitPreview? Preview);
