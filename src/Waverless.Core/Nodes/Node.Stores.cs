using System.Collections.Concurrent;
using Waverless.Kv;

namespace Waverless.Nodes;

internal sealed partial class Node
{
    private readonly ConcurrentDictionary<string, IKvStore> _stores = new(StringComparer.Ordinal);

    public IKvStore Store(string app) =>
        _stores.GetOrAdd(
            app,
            name => new AppKvStore(name, _commits, Locks, _blobs, Readiness)
            {
                Entities = _parts.Entities.Of(name),
            }
        );
}
