using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;
using Waverless.Nodes;

namespace Waverless.Hosting.Connectors;

/// <summary>Detects the messages of a source that would refill an erased tenant. Thread-safe.</summary>
internal sealed class ErasedTenants(Connector source, Node node, ILogger logger)
{
    private const string Refusal =
        "The message's tenant was erased. To remove this message, erase the tenant again. To accept its "
        + "messages, import the tenant or write a key for it.";

    /// <summary>Returns the messages to store in place of some of one tenant and partition.</summary>
    /// <exception cref="StorageException">The tenant is closed, or the store failed.</exception>
    public async ValueTask<List<Message>> CheckAsync(List<Message> messages, CancellationToken ct)
    {
        if (messages[0].Sender!.Value.Baggage.Tenant is not { } tenant)
        {
            return messages;
        }

        var (commits, scope) = (node.Commits, new DataScope(null, tenant));
        var home = messages[0].PartitionIn(commits.Catalog, source.Function.App);
        commits.Lockouts.ThrowIfClosed(null, tenant);
        var stored = await new RecordReader(commits.Engine, home).ReadEntryAsync(
            scope.FenceKey,
            ct
        );
        if (stored is not { } fence || !DataScope.IsErased(fence.Value.Span))
        {
            return messages;
        }

        if (!await node.Tenants.HasKeysAsync(tenant, ct))
        {
            var reason = $"The {scope} was erased, and its messages become dead letters.";
            ConnectorWork.LogErasedTenant(logger, source.Name, reason);
            node.Health.GiveUp(ConnectorWork.ErasedTenant, source, reason);
            return messages.ConvertAll(one => SourceMessages.Refuse(one, Refusal, Refusal));
        }

        // The tenant is in use again. If this commit fails, the next messages repeat the check.
        var (version, isClosed) = DataScope.ReadFence(fence.Value.Span);
        _ = await commits.CommitQuietlyAsync(home, scope.ToFence(version, isClosed), ct);
        return messages;
    }
}
