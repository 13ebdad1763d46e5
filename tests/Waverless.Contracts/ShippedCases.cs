using Waverless.Testing.Contracts;

namespace Waverless.Contracts;

/// <summary>Runs the cases of the contracts package against built-in implementations.</summary>
public static class ShippedCases
{
    /// <summary>Long enough for the largest case on a busy machine.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromMinutes(15);

    /// <summary>Runs a case, which must not be skipped.</summary>
    public static async Task PassAsync(this ContractSuite suite, string name) =>
        Assert.Null((await suite.RunAsync(name, TestContext.Current.CancellationToken)).SkipReason);
}
