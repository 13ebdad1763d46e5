[assembly: AssemblyFixture(typeof(Waverless.EndToEnd.Hosts.SharedNode))]

namespace Waverless.EndToEnd.Hosts;

/// <summary>
/// A node that all tests share, except those that overload it. Tests notice damage by others.
/// </summary>
public sealed class SharedNode : IAsyncLifetime
{
    private LiveNode? _node;

    internal LiveNode Node =>
        _node ?? throw new InvalidOperationException("The node has not started.");

    /// <inheritdoc />
    public async ValueTask InitializeAsync()
    {
        // Many tests upload broken packages to this node, or guests that trap.
        NodeLog.Expect(
            LogId.UploadRejected,
            LogId.FunctionOutput,
            LogId.EventFailed,
            LogId.DeadLetter
        );
        _node = await LiveNode.StartAsync();
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        if (_node is not null)
        {
            await _node.DisposeAsync();
        }
    }
}
