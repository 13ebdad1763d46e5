namespace Waverless.Workflows;

/// <summary>The effects, states and observations of a case, each with its tick.</summary>
internal sealed class CaseFacts
{
    private readonly HashSet<string> _observed = [];
    private readonly Dictionary<string, WorkflowState> _states = [];

    public List<(int Tick, string Text)> All { get; } = [];

    public int Tick { get; set; }

    /// <summary>Adds a fact that a replay can repeat.</summary>
    public void Observe(string text)
    {
        if (_observed.Add(text))
        {
            All.Add((Tick, text));
        }
    }

    public void AddAttempt(string id) => All.Add((Tick, $"{id} begins an attempt"));

    public void AddDelivery(string id) => All.Add((Tick, $"{id} is delivered"));

    public void AddInterruption(string id) => Observe($"{id} has a cancelled token");

    public void AddEnd(string run, int? result, IEnumerable<string> refused) =>
        Observe(
            $"{run} ends with [{result}], refused: "
                + string.Join(", ", refused.Order(StringComparer.Ordinal))
        );

    public void SetState(string run, WorkflowState state)
    {
        if (!_states.TryGetValue(run, out var earlier) || earlier != state)
        {
            _states[run] = state;
            All.Add((Tick, $"{run} is {state}"));
        }
    }

    /// <summary>Describes a case up to its first difference. Null if the engine agrees.</summary>
    public string? FindDifference(CaseFacts engine, CaseScript script)
    {
        var surplus = engine.All.ToList();
        var missing = All.FindAll(fact => !surplus.Remove(fact));
        if (missing.Count + surplus.Count == 0)
        {
            return null;
        }

        var last = missing.Concat(surplus).Min(fact => fact.Tick);
        var lines = script
            .Moves.Select((move, tick) => (Tick: tick, Text: $"{tick}: {move}"))
            .Concat(
                All.Select(fact =>
                    (
                        fact.Tick,
                        Text: $"  {(missing.Contains(fact) ? "ONLY MODEL: " : "")}{fact.Text}"
                    )
                )
            )
            .Concat(surplus.Select(fact => (fact.Tick, Text: $"  ONLY ENGINE: {fact.Text}")))
            .Where(line => line.Tick <= last)
            .OrderBy(line => line.Tick)
            .Select(line => line.Text);
        return string.Join('\n', lines.Prepend(Statement.Format(script.Programs[CaseScript.Root])));
    }
}
