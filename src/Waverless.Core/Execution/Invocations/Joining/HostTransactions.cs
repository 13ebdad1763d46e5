using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>Finds the open database transaction of a service scope of host code. Thread-safe.</summary>
internal sealed class HostTransactions
{
    private static readonly AsyncLocal<IHostTransaction?> Intercepted = new();

    private readonly List<Func<IHostTransaction?>> _sources = [];

    /// <summary>The transaction of the save whose interceptor is the calling code.</summary>
    public static IHostTransaction? OfSave
    {
        get => Intercepted.Value;
        set => Intercepted.Value = value;
    }

    public void Add(Func<IHostTransaction?> source)
    {
        lock (_sources)
        {
            _sources.Add(source);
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
