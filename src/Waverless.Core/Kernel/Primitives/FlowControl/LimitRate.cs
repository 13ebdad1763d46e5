namespace Waverless.Flow;

/// <summary>The highest total cost of the runs that start within any period of the given length.</summary>
/// <param name="Count">The total cost.</param>
/// <param name="Period">Length of the period.</param>
public sealed record LimitRate(int Count, TimeSpan Period);
