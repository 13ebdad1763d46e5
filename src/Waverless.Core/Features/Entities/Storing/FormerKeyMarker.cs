using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv.Messages;

namespace Waverless.Entities.Storing;

/// <summary>Marks the runs whose events have kept their key through a change of the app's key.</summary>
internal sealed class FormerKeyMarker : IContextSource
{
    public void AddTo(Invocation invocation, DeployedFunction deployed)
    {
        if (
            invocation is { PartitionKey: { } key, Event: { } record }
            && FormerKeys.IsKeptBy(deployed, record)
        )
        {
            invocation.Context = FormerKeys.Mark(invocation.Context, key);
        }
    }
}
