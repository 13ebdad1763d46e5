namespace Waverless.Shared;

/// <summary>The value of <c>Waverless:Defaults</c> for simulations, crash nodes and cluster nodes.</summary>
internal static class TestLevel
{
    public const string Latest = "1.3";

    /// <summary>Selects one level for all seeds. <c>none</c> is a host without the setting.</summary>
    public const string Variable = "WAVERLESS_TEST_LEVEL";

    private static readonly string[] Earlier = ["", "1.0", "1.1", "1.2"];

    /// <summary>The argument that gives a node in another process the level of the test's seed.</summary>
    public static string Argument => $"--Waverless:Defaults={Of(TestSeed.Value)}";

    /// <summary>Returns the latest level, except for the even seeds of a <see cref="DeepRun"/>.</summary>
    public static string Of(int seed) => Of(seed, DeepRun.IsSelected);

    /// <summary>Returns an earlier level for even seeds in every run.</summary>
    public static string AnyOf(int seed) => Of(seed, includesEarlier: true);

    private static string Of(int seed, bool includesEarlier)
    {
        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } level)
        {
            return level == "none" ? "" : level;
        }

        return includesEarlier && seed % 2 == 0 ? Earlier[seed / 2 % Earlier.Length] : Latest;
    }
}
