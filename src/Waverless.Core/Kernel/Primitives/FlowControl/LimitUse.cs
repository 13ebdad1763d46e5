using Waverless.Apps;

namespace Waverless.Flow;

/// <summary>States that each run of a function or workflow step counts against a named limit.</summary>
/// <param name="Name">Name of the limit.</param>
/// <param name="Cost">Units of the limit's rates and slots that one run takes.</param>
public sealed record LimitUse(string Name, int Cost = 1)
{
    /// <summary>Maximum number of limits of one function or step.</summary>
    internal const int PerRunMax = 16;

    /// <summary>Whether the run shares the slot and circuit of a permit, and takes only the rates.</summary>
    internal bool IsRateOnly { get; init; }

    /// <summary>Returns why this use cannot be added to the given uses. Null if it can.</summary>
    internal string? FindError(IReadOnlyCollection<LimitUse> others) =>
        NameRules.RefuseFunction(Name ?? "") is { } reason
            ? $"The limit name '{Name}' {reason}; expected {NameRules.Expected}."
        : Cost is < 1 or > LimitSettings.CountMax
            ? $"The cost for the limit '{Name}' is {Cost}; expected 1 to {LimitSettings.CountMax}."
        : others.Any(other => other.Name == Name)
            ? $"The limit '{Name}' is named twice; expected once, with the total cost."
        : others.Count >= PerRunMax ? $"Too many limits are named; expected at most {PerRunMax}."
        : null;
}
