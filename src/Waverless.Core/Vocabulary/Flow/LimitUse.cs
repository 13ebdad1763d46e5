namespace Waverless.Flow;

/// <summary>States that each run of a function or workflow step counts against a named limit.</summary>
/// <param name="Name">Name of the limit.</param>
/// <param name="Cost">Units of the limit's rates and slots that one run takes.</param>
public sealed record LimitUse(string Name, int Cost = 1);
