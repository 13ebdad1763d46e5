using System.Globalization;
using System.Runtime.CompilerServices;

namespace Waverless.Shared;

/// <summary>
/// The seed of property checks, simulations and crash tests: WAVERLESS_CHECK_SEED, by default 1.
/// </summary>
internal static class TestSeed
{
    public const string Variable = "WAVERLESS_CHECK_SEED";
    public const string CountVariable = "WAVERLESS_SIM_SEEDS";

    public static int Value { get; } = Setting(Variable) ?? 1;

    /// <summary>Returns the seeds of a simulation. WAVERLESS_SIM_SEEDS overrides their number.</summary>
    public static int[] Range(int count) =>
        [.. Enumerable.Range(Value, Setting(CountVariable) ?? count)];

    /// <summary>Sets the variable, because the package with the contract tests has no default.</summary>
    [ModuleInitializer]
    public static void Publish() =>
        Environment.SetEnvironmentVariable(Variable, Value.ToString(CultureInfo.InvariantCulture));

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
