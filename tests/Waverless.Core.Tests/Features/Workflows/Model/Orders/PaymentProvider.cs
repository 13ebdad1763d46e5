namespace Waverless.Workflows.Orders;

/// <summary>The external system of all effects, which accepts each key once.</summary>
internal sealed class PaymentProvider
{
    private readonly HashSet<string> _accepted = [];
    private readonly Dictionary<string, string> _aliases = [];
    private readonly List<(string Workflow, string Text)> _requests = [];

    public HashSet<string> Outages { get; } = [];

    /// <summary>Payments minus refunds, by account.</summary>
    public Dictionary<string, int> Balances { get; } = [];

    /// <summary>The accounts that have had a refund.</summary>
    public HashSet<string> Refunded { get; } = [];

    /// <summary>Returns false during an outage of the effect.</summary>
    public bool Request(string workflow, OrderPart effect, string key)
    {
        var prefix = $"{effect.Name} key ";
        _aliases.TryAdd(
            key,
            prefix
                + _aliases.Values.Count(alias => alias.StartsWith(prefix, StringComparison.Ordinal))
        );
        var isUp = !Outages.Contains(effect.Name);
        _requests.Add(
            (
                workflow,
                $"{workflow}: {effect.Name} with {_aliases[key]} {(isUp ? "succeeds" : "fails")}"
            )
        );
        foreach (var account in isUp && _accepted.Add(key) ? effect.Accounts : [])
        {
            if (effect.IsConditional && Balances.GetValueOrDefault(account) == 0)
            {
                continue;
            }

            Balances[account] = Balances.GetValueOrDefault(account) + effect.Amount;
            if (effect.Amount < 0)
            {
                Refunded.Add(account);
            }
        }

        return isUp;
    }

    /// <summary>Removes the requests, and returns them by workflow, without repeats after a crash.</summary>
    public List<string> TakeRequests()
    {
        var taken = _requests
            .Distinct()
            .OrderBy(one => one.Workflow, StringComparer.Ordinal)
            .Select(one => one.Text)
            .ToList();
        _requests.Clear();
        return taken;
    }
}
