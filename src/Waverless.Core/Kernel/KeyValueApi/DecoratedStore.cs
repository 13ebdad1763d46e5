using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Finds the node's store inside a user's implementation of <see cref="IKvStore"/>.</summary>
/// <remarks>
/// A decorator forwards <see cref="IKvStore.App"/>, but no member that was added to the interface later.
/// </remarks>
internal static class DecoratedStore
{
    // The innermost known store. Null unless a search is running.
    [ThreadStatic]
    private static IKvStore? _found;

    /// <summary>Returns the store that provides a decorator's app, or else the decorator.</summary>
    public static IKvStore Find(IKvStore decorator)
    {
        _found = decorator;
        try
        {
            _ = decorator.App;
            return _found;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A test double need not implement the property.
            return decorator;
        }
        finally
        {
            _found = null;
        }
    }

    /// <summary>Returns the argument <c>partition</c> that selects all keys of a store.</summary>
    /// <remarks>A store that does not forward to the node has only partition 0.</remarks>
    public static int WholeAppOf(IKvStore store) =>
        store is IPartitionedStore || Find(store) is IPartitionedStore ? AppLayouts.WholeApp : 0;

    /// <summary>Implements <see cref="IKvStore.App"/> for a store of the node.</summary>
    public static string Report(IKvStore store, string app)
    {
        _found = _found is null ? null : store;
        return app;
    }
}
