namespace Waverless.Testing.Contracts;

/// <summary>Result of a case that did not fail.</summary>
public sealed class ContractResult
{
    internal ContractResult(string name, string? skipReason) =>
        (Name, SkipReason) = (name, skipReason);

    /// <summary>Name of the case.</summary>
    public string Name { get; }

    /// <summary>Why the case does not apply to the implementation. Null if the case passed.</summary>
    public string? SkipReason { get; }

    /// <summary>Returns the outcome and the name, and the reason if the case was skipped.</summary>
    public override string ToString() =>
        SkipReason is null ? $"passed  {Name}" : $"skipped {Name}: {SkipReason}";
}
