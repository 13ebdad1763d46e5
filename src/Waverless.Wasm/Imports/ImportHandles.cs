using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>The batches, locks, blobs and outbound requests that a module has open.</summary>
internal sealed class ImportHandles : IGuestState
{
    internal const int Input = 1;
    internal const int Response = 2;

    private readonly Dictionary<int, object> _open = [];
    private int _last = Response;

    internal static PlatformException Bad(int handle, string expected) =>
        new(new(PlatformError.BadHandle, $"The handle {handle} is not an open {expected}."));

    /// <summary>Checks the limit before a resource is opened, so that a refusal has no effect.</summary>
    internal ImportHandles WithRoom() =>
        _open.Count < PlatformLimits.HandlesMax && _last < int.MaxValue
            ? this
            : throw PlatformException.TooLarge(
                $"The invocation has {PlatformLimits.HandlesMax} open handles. Close those that it has used."
            );

    internal int Add(object resource)
    {
        _open.Add(++_last, resource);
        return _last;
    }

    internal object? Find(int handle) => _open.GetValueOrDefault(handle);

    internal T Get<T>(int handle, string kind)
        where T : class => Find(handle) as T ?? throw Bad(handle, kind);

    internal T Remove<T>(int handle, string kind)
        where T : class
    {
        var resource = Get<T>(handle, kind);
        _open.Remove(handle);
        return resource;
    }

    public void Clear()
    {
        foreach (var resource in _open.Values)
        {
            (resource as IDisposable)?.Dispose();
        }

        _open.Clear();
        _last = Response;
    }
}
