using System.Runtime.CompilerServices;
using Xunit.v3;

namespace Waverless.Shared;

/// <summary>
/// Sets <c>Waverless:DeadlineScale</c> for every host in the test process and every <c>ChildProcess</c>, so
/// that a busy machine causes no failures of nodes. A host's own setting overrides the value.
/// </summary>
internal static class TestDeadlines
{
    /// <summary>1 in a test with <see cref="AloneAttribute"/>, otherwise 10.</summary>
    public static int Scale =>
        (TestContext.Current.Test?.Traits ?? TestContext.Current.TestClass?.Traits)
            ?.GetValueOrDefault("Run")
            ?.Contains("Alone") == true
            ? 1
            : 10;

    [ModuleInitializer]
    internal static void Apply() =>
        AppContext.SetData("Waverless.TestDeadlineScale", new Func<int>(() => Scale));
}

/// <summary>
/// Marks a test of a <see cref="FullRun"/> or <see cref="DeepRun"/> that waits until a lease or a connection
/// expires. The test's hosts have the deadlines of production, and CI runs nothing beside the test.
/// </summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
internal sealed class AloneAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Run", "Alone")];
}
