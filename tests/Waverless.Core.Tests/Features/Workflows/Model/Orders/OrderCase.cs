using Waverless.Search;
using Waverless.Simulation;
using static Waverless.Workflows.WorkflowState;

namespace Waverless.Workflows.Orders;

/// <summary>Makes random moves in the model and in the engine, and compares them after each move.</summary>
internal sealed class OrderCase(int seed, OrderRule? mutation = null)
{
    private const int Moves = 20;
    private const int SettleMs = 15_000;

    private readonly Sim _sim = new(seed);
    private readonly Random _random = new(seed);
    private readonly OrderModel _model = new(mutation);
    private readonly List<string> _log = [];
    private Dictionary<string, OrderPart> _parts = [];
    private OrderEngine _engine = null!;
    private string? _difference;

    public HashSet<OrderRule> Covered => _model.Covered;

    /// <summary>A crash can reorder running branches, so only the other cases crash during work.</summary>
    private bool HasBranches => seed % 4 > 0;

    /// <summary>Returns the first difference with the moves before it. Null if there is none.</summary>
    public string? FindDifference()
    {
        var generator = new OrderGenerator(_random, HasBranches);
        var orders = Enumerable
            .Range(1, _random.Next(2, 4))
            .Select(i => generator.Order($"o{i}"))
            .ToList();
        _parts = orders.SelectMany(order => order.Flatten()).ToDictionary(part => part.Name);
        // A run is always cached, cached when its history has grown, or replayed in each turn.
        int[] cachedFrom = [0, 12, int.MaxValue];
        _engine = new(_sim, _parts, cachedFrom[seed % cachedFrom.Length]);
        _sim.Run(async () =>
        {
            await _engine.BootAsync();
            foreach (var order in orders)
            {
                await StartAsync(order);
            }

            for (var move = 0; move < Moves && _difference is null; move++)
            {
                await MoveAsync();
                await SettleAsync();
            }

            await FinishAsync();
        });
        return _difference;
    }

    private T? Pick<T>(IEnumerable<T> items) =>
        items.ToList() is [_, ..] all ? all[_random.Next(all.Count)] : default;

    private async Task StartAsync(OrderPart order)
    {
        var tags = _model.Tags[order.Name] = [order.Name, $"customer:{_random.Next(2)}"];
        BeginOutage(order.Flatten().Where(part => part.Amount > 0));
        _model.Start(order, null);
        await _engine.Workflows.StartAsync(
            order.Function,
            order.Name,
            new WorkflowOptions { Tags = tags }
        );
        await SettleAsync();
    }

    private async Task MoveAsync()
    {
        var flow = Pick(_model.Flows.Where(one => one.State == Running));
        var (function, id) = _engine.Flows.GetValueOrDefault(flow?.Name ?? "");
        switch (_random.Next(40))
        {
            case < 12 when flow is not null:
                await RaiseAsync(flow, Pick(WaitsOf(flow)));
                break;
            case < 14 when flow is not null:
                _log.Add($"Cancel {flow.Name}");
                flow.Cancel();
                await _engine.Workflows.CancelAsync(function, id);
                break;
            case 14 when flow is not null && _random.Next(2) == 0:
                _log.Add($"Terminate {flow.Name}");
                flow.Terminate();
                await _engine.Workflows.TerminateAsync(function, id);
                break;
            case < 19:
                BeginOutage(_parts.Values);
                break;
            case < 24:
                EndOutage(Pick(_model.Provider.Outages.Order(StringComparer.Ordinal)));
                break;
            case < 29:
                await RetryAsync(Pick(_model.Flows.Where(CanBeRetried)));
                break;
            case < 35:
                await BulkAsync(BulkAction.Retry, Search());
                break;
            case < 39:
                await BulkAsync(
                    _random.Next(5) == 0 ? BulkAction.Terminate : BulkAction.Cancel,
                    Search()
                );
                break;
            default:
                _log.Add("Crash");
                await _engine.BootAsync();
                break;
        }
    }

    private WorkflowSearch Search() =>
        new()
        {
            Tags = _random.Next(3) == 0 ? [] : [Pick(_model.Tags.Values.SelectMany(tags => tags))!],
            App = _random.Next(2) == 0 ? null : Pick(OrderGenerator.Apps),
            State = Pick<WorkflowState?>([null, null, null, Running, Failed]),
        };

    private void BeginOutage(IEnumerable<OrderPart> parts)
    {
        var effect = Pick(parts.Where(part => part.Kind is PartKind.Step or PartKind.Call))!.Name;
        _log.Add($"Begin the outage of {effect}");
        _model.Provider.Outages.Add(effect);
        _engine.Provider.Outages.Add(effect);
    }

    private void EndOutage(string? effect)
    {
        _log.Add($"End the outage of {effect}");
        _model.Provider.Outages.Remove(effect ?? "");
        _engine.Provider.Outages.Remove(effect ?? "");
    }

    private static IEnumerable<string> WaitsOf(FlowModel flow) =>
        flow
            .Program.Parts.SelectMany(part => part.Kind == PartKind.Parallel ? part.Parts : [part])
            .Where(part => part.Kind == PartKind.Wait && !flow.Events.Contains(part.Name))
            .Select(part => part.Name);

    private async Task RaiseAsync(FlowModel flow, string? name)
    {
        if (name is not null)
        {
            _log.Add($"Raise {name} in {flow.Name}");
            flow.Events.Add(name);
            var (function, id) = _engine.Flows[flow.Name];
            await _engine.Workflows.RaiseEventAsync(function, id, name);
        }
    }

    private static bool CanBeRetried(FlowModel flow) =>
        flow
            is { Parent: null, State: Failed }
                or { Parent: null, State: Cancelled, IsFullyUndone: true };

    private static string NameOf(WorkflowStep step) =>
        step.Kind == "call" ? OrderEngine.TextOf(step.Input).Split(' ')[0] : step.Name;

    private async Task RetryAsync(FlowModel? flow)
    {
        if (flow is null)
        {
            return;
        }

        var names = flow.Unnamed;
        _log.Add(
            $"Retry {flow.Name}, which is {flow.State}. Undone: {string.Join(' ', names ?? [])}"
        );
        var (function, id) = _engine.Flows[flow.Name];
        var expected = flow.Plan(hasNames: true);
        var history = (await _engine.Workflows.ReadHistoryAsync(function, id))!;
        var undone = names?.ConvertAll(name =>
            history.Single(step => step.Number > 0 && NameOf(step) == name).Number
        );

        // Only a failed workflow has a default step, so the operator chooses the first undone one.
        var first =
            flow.State == Failed
                ? default(long?)
                : history
                    .First(step => step.IsUndone || undone?.Contains(step.Number) == true)
                    .Number;
        var plan = undone is null
            ? (await _engine.Workflows.PlanRetryAsync(function, id, first))!
            : (await _engine.Workflows.PlanRetryUndoneAsync(function, id, undone, first))!;
        var steps = plan
            .Steps.Select(step => (Name: NameOf(step), step.IsUndone))
            .Where(step => _parts.ContainsKey(step.Name));
        _log.Add($"  {plan.Obstacle}");
        Compare(
            expected?.Select(entry => $"{(entry.Part.Name, entry.IsUndone)}") ?? ["reported"],
            plan.Obstacle is null ? steps.Select(step => $"{step}") : ["reported"]
        );
        if (expected is not null && _difference is null)
        {
            Covered.UnionWith(flow.State == Cancelled ? [OrderRule.RetryAfterCancellation] : []);
            flow.Retry(expected);
            Covered.UnionWith(undone is [_, ..] ? [OrderRule.StepsAreNamed] : []);
            await (
                undone is null
                    ? _engine.Workflows.RetryAsync(function, id, plan.Step)
                    : _engine.Workflows.RetryUndoneAsync(function, id, undone, plan.Step)
            );
        }
    }

    private async Task BulkAsync(BulkAction action, WorkflowSearch search)
    {
        _log.Add(
            $"{action} all matches: {string.Join(' ', search.Tags)} {search.App} {search.State}"
        );
        var (total, left, reported) = _model.Bulk(action, search);
        var done = await _engine.Bulk.RunAsync(
            (await _engine.Bulk.PrepareAsync(search, action)).Id
        );
        var failures = await _engine.Bulk.ListFailuresAsync(done.Id);
        _log.AddRange(
            failures.Select(failure => $"  {_engine.NameOf(failure.Id)}: {failure.Error}")
        );
        Compare(
            [$"{total} items, {left} left", .. reported.Order()],
            [
                $"{done.Total} items, {done.LeftToAncestors} left",
                .. failures.Select(failure => _engine.NameOf(failure.Id)!).Order(),
            ]
        );
    }

    private async Task SettleAsync()
    {
        _model.Settle();
        var requests = _model.Provider.TakeRequests();
        if (!HasBranches && requests.Count > 0 && _random.Next(3) == 0)
        {
            _log.Add("Crash during the work");
            Covered.Add(OrderRule.CrashDuringWork);
            await _sim.DelayAsync(_random.Next(300 * requests.Count));
            await _engine.BootAsync();
        }

        await _sim.DelayAsync(SettleMs);
        List<string> states = [];
        foreach (var (name, (function, id)) in _engine.Flows.ToList())
        {
            states.Add($"{name} is {(await _engine.Workflows.FindAsync(function, id))?.State}");
        }

        Compare(
            [.. requests, .. _model.Flows.Select(flow => $"{flow.Name} is {flow.State}").Order()],
            [.. _engine.Provider.TakeRequests(), .. states.Order()]
        );
        _log.AddRange(requests.Select(request => $"  {request}"));
    }

    /// <summary>Ships as many orders as possible, and checks their accounts in the engine.</summary>
    private async Task FinishAsync()
    {
        _model.Provider.Outages.ToList().ForEach(EndOutage);
        for (var round = 0; round < 2 && _difference is null; round++)
        {
            await BulkAsync(BulkAction.Retry, new());
            await SettleAsync();
            foreach (
                var reported in _model.Flows.FindAll(one =>
                    CanBeRetried(one) && one.Unnamed is not null
                )
            )
            {
                await RetryAsync(reported);
                await SettleAsync();
            }

            while (
                _difference is null
                && _model.Flows.FindLast(one => one.State == Running && WaitsOf(one).Any())
                    is { } flow
            )
            {
                await RaiseAsync(flow, WaitsOf(flow).Last());
                await SettleAsync();
            }
        }

        foreach (
            var order in _model.Flows.Where(one =>
                one is { Parent: null, State: Succeeded, HasLostRefund: false }
            )
        )
        {
            var accounts = order.Program.Accounts;
            Covered.UnionWith(
                accounts.Any(_engine.Provider.Refunded.Contains)
                    ? [OrderRule.ShippedAfterRefund]
                    : []
            );
            Compare(
                accounts.Select(account => $"{account} has the balance 1"),
                accounts.Select(account =>
                    $"{account} has the balance {_engine.Provider.Balances.GetValueOrDefault(account)}"
                )
            );
        }
    }

    private void Compare(IEnumerable<string> expected, IEnumerable<string> actual)
    {
        if (_difference is null && !expected.SequenceEqual(actual))
        {
            _difference = string.Join(
                '\n',
                [
                    "",
                    .. _log,
                    $"Model:  {string.Join("; ", expected)}",
                    $"Engine: {string.Join("; ", actual)}",
                ]
            );
        }
    }
}
