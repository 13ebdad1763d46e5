using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Waverless.AspNetCore.Hosts;

/// <summary>A class fixture with one node for all rows of a theory that changes no data.</summary>
public sealed class SharedNodes : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Lazy<Task<WebNode>>> _nodes = new();
    private readonly LogScope _log = NodeLog.Current;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Values)
        {
            await (await node.Value).DisposeAsync();
        }
    }

    internal Task<WebNode> GetAsync(
        Func<Task<WebNode>> start,
        [CallerMemberName] string theory = ""
    ) => _nodes.GetOrAdd(theory, _ => new(() => NodeLog.StartInAsync(_log, start))).Value;
}
