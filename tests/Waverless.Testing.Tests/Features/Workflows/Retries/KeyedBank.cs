using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Retries;

/// <summary>An external system that books each key once. Thread-safe.</summary>
internal sealed class KeyedBank
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, string> _booked = [];
    private readonly HashSet<Guid> _refunded = [];
    private readonly HashSet<Guid> _refunds = [];

    /// <summary>Is thrown after each booking. Null for none.</summary>
    public Exception? Failure { get; set; }

    public bool IsShippingClosed { get; set; } = true;

    public int BalanceOf(string account)
    {
        lock (_lock)
        {
            return _booked.Count(one => one.Value == account && !_refunded.Contains(one.Key));
        }
    }

    public Task<string> PayAsync(string account, Guid key)
    {
        lock (_lock)
        {
            _booked[key] = account;
        }

        return Failure is null ? Task.FromResult(account) : throw Failure;
    }

    /// <summary>Refunds the payments of an account, unless the request is a repetition.</summary>
    public Task RefundAsync(string account, Guid key)
    {
        lock (_lock)
        {
            var payments = _booked.Where(one => one.Value == account).Select(one => one.Key);
            _refunded.UnionWith(_refunds.Add(key) ? payments : []);
        }

        return Task.CompletedTask;
    }

    public Task VoidAsync(Guid payment)
    {
        lock (_lock)
        {
            _refunded.Add(payment);
        }

        return Task.CompletedTask;
    }

    public Task ShipAsync() =>
        IsShippingClosed ? throw new StepFailedException("Closed.") : Task.CompletedTask;
}
