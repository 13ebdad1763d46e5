using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.History;

/// <summary>An index of the history in memory, which can keep details that entries omit.</summary>
internal interface IHistoryIndex : IPlugin
{
    /// <summary>Called before an entry is stored, on any thread.</summary>
    void OnRecorded(HistoryEntry entry, DeployedFunction function, Invocation call);
}
