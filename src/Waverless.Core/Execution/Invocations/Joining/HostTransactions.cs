using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>Finds the open database transaction of a service scope of host code. Thread-safe.</summary>
internal sealed class HostTransactions
{
    private static readonly AsyncLocal<IHostTransaction?> Intercepted = new();

    private readonly List<Func<IHostTransaction?>> _sources = [];
    private readonly List<Func<bool>> _unsaved = [];

    /// <summary>The transaction of the save whose interceptor is the calling code.</summary>
    public static IHostTransaction? OfSave
    {
        get => Intercepted.Value;
        set => Intercepted.Value = value;
    }

    public void Add(Func<IHostTransaction?> source, Func<bool> hasUnsaved)
    {
        lock (_sources)
        {
            _sources.Add(source);
            _unsaved.Add(hasUnsaved);
        }
    }

    /// <summary>Throws if work that commits at once would precede rows whose save can still fail.</summary>
    public void RefuseUnsaved()
    {
        lock (_sources)
        {
            if (_unsaved.Exists(hasUnsaved => hasUnsaved()))
            {
                throw new InvalidOperationException(
                    "A DbContext of this scope has unsaved changes and no transaction, so the work would "
                        + "exist even if the save fails. Call BeginTransaction first, or call "
                        + "OutsideTransaction() on the service."
                );
            }
        }
    }

    /// <exception cref="InvalidOperationException">Several transactions are open.</exception>
    public IHostTransaction? FindOpen()
    {
        lock (_sources)
        {
            IHostTransaction? open = null;
            foreach (var source in _sources)
            {
                if (
                    source() is { Identity: { } identity } one
                    && !identity.Equals((open ??= one).Identity)
                )
                {
                    throw new InvalidOperationException(
                        "The service scope has several open transactions. Select one with "
                            + "InTransaction(transaction), or call OutsideTransaction() on the service."
                    );
                }
            }

            return open;
        }
    }
}
