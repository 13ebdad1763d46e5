using System.Globalization;
using System.Runtime.CompilerServices;

namespace Waverless.Shared;

/// <summary>
/// The seed of property checks, simulations and crash tests: WAVERLESS_CHECK_SEED, by default 1.
/// </summary>
internal static class TestSeed
{
    public const string Variable = "WAVERLESS_CHECK_SEED";

    public static int Value { get; } =
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : 1;

    /// <summary>Sets the variable, because the package with the contract tests has no default.</summary>
    [ModuleInitializer]
    public static void Publish() =>
        Environment.SetEnvironmentVariable(Variable, Value.ToString(CultureInfo.InvariantCulture));
}
