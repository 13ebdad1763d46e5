using System.Globalization;
using System.Runtime.CompilerServices;
using Xunit.Sdk;
using Xunit.v3;

namespace Waverless.Shared;

/// <summary>
/// The run of .ci/run, with WAVERLESS_TEST_FULL=1. It adds the tests that take more than half a second.
/// </summary>
internal static class FullRun
{
    /// <summary>Reason why a test is skipped by default.</summary>
    public const string Only = "Runs only with WAVERLESS_TEST_FULL=1, as in .ci/run.";

    /// <summary>0 by default, 1 in a full run, and 2 in a deep run.</summary>
    public static int Level { get; } =
        Environment.GetEnvironmentVariable("WAVERLESS_TEST_FULL") is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : 0;

    public static bool IsSelected => Level >= 1;

    /// <summary>Returns the number of repetitions, rounds or seeds.</summary>
    public static int Choose(int quick, int full) => IsSelected ? full : quick;
}

/// <summary>
/// The run of .ci/deep, with WAVERLESS_TEST_FULL=2. It adds slow tests, repetitions and rare toolchains.
/// </summary>
internal static class DeepRun
{
    /// <summary>Reason why a test is skipped in other runs.</summary>
    public const string Only = "Runs only with WAVERLESS_TEST_FULL=2, as in .ci/deep.";

    public static bool IsSelected => FullRun.Level >= 2;

    /// <summary>Returns the number of repetitions, rounds or seeds.</summary>
    public static int Choose(int quick, int full) => IsSelected ? full : quick;
}

/// <summary>A test that exists only in a <see cref="FullRun"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer(typeof(LongFactDiscoverer))]
internal sealed class FullRunFactAttribute(
    [CallerFilePath] string? file = null,
    [CallerLineNumber] int line = -1
) : FactAttribute(file, line), ILongTest
{
    public bool IsSelected => FullRun.IsSelected;
}

/// <summary>A test with parameters that exists only in a <see cref="FullRun"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer(typeof(LongTheoryDiscoverer))]
internal sealed class FullRunTheoryAttribute(
    [CallerFilePath] string? file = null,
    [CallerLineNumber] int line = -1
) : TheoryAttribute(file, line), ILongTest
{
    public bool IsSelected => FullRun.IsSelected;
}

/// <summary>A test that exists only in a <see cref="DeepRun"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer(typeof(LongFactDiscoverer))]
internal sealed class DeepRunFactAttribute(
    [CallerFilePath] string? file = null,
    [CallerLineNumber] int line = -1
) : FactAttribute(file, line), ILongTest
{
    public bool IsSelected => DeepRun.IsSelected;
}

/// <summary>A test with parameters that exists only in a <see cref="DeepRun"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer(typeof(LongTheoryDiscoverer))]
internal sealed class DeepRunTheoryAttribute(
    [CallerFilePath] string? file = null,
    [CallerLineNumber] int line = -1
) : TheoryAttribute(file, line), ILongTest
{
    public bool IsSelected => DeepRun.IsSelected;
}

/// <summary>A test that a shorter run leaves out. Skipping would print several lines for each.</summary>
internal interface ILongTest
{
    bool IsSelected { get; }
}

internal sealed class LongFactDiscoverer : FactDiscoverer
{
    public override ValueTask<IReadOnlyCollection<IXunitTestCase>> Discover(
        ITestFrameworkDiscoveryOptions discoveryOptions,
        IXunitTestMethod testMethod,
        IFactAttribute factAttribute
    ) =>
        ((ILongTest)factAttribute).IsSelected
            ? base.Discover(discoveryOptions, testMethod, factAttribute)
            : new([]);
}

internal sealed class LongTheoryDiscoverer : TheoryDiscoverer
{
    public override ValueTask<IReadOnlyCollection<IXunitTestCase>> Discover(
        ITestFrameworkDiscoveryOptions discoveryOptions,
        IXunitTestMethod testMethod,
        IFactAttribute factAttribute
    ) =>
        ((ILongTest)factAttribute).IsSelected
            ? base.Discover(discoveryOptions, testMethod, factAttribute)
            : new([]);
}
