using System.Text;
using Xunit.v3;

[assembly: AssemblyFixture(typeof(LogOfFailures))]

namespace Waverless.Shared;

/// <summary>
/// Writes the seed, the last log entries and the last HTTP responses of a failed test to a file in the folder
/// that WAVERLESS_TEST_FAILURES names, by default <c>artifacts/failures</c>.
/// </summary>
public sealed class LogOfFailures : INotifyTestLifecycle
{
    public const string Variable = "WAVERLESS_TEST_FAILURES";

    private static readonly string[] Settings =
    [
        TestSeed.Variable,
        "WAVERLESS_FAILPOINT_SEED",
        "WAVERLESS_TEST_FULL",
    ];

    public void OnTestStarting(IXunitTest test) { }

    public void OnTestFinished(IXunitTest test)
    {
        // A skip in a fixture's initialization is still an exception at this point.
        if (
            TestContext.Current.TestState is { Result: TestResult.Failed } state
            && state.ExceptionTypes?.Contains(typeof(Xunit.Sdk.SkipException).FullName) != true
        )
        {
            Write(test, string.Join('\n', state.ExceptionMessages ?? []));
        }

        NodeLog.Of(test).Recent.Clear();
    }

    internal static void Write(IXunitTest test, string error)
    {
        var folder = Directory.CreateDirectory(
            Environment.GetEnvironmentVariable(Variable)
                ?? Path.Combine(AppContext.BaseDirectory, "../../../failures")
        );
        string[] lines =
        [
            test.TestDisplayName,
            string.Join(
                ' ',
                Settings.Select(name => $"{name}={Environment.GetEnvironmentVariable(name)}")
            ),
            error,
            "-- Nodes of the assembly",
            .. NodeLog.OfAssembly.Recent,
            "-- Nodes of the class",
            .. NodeLog.Of(test.TestCase.TestClass).Recent,
            "-- Nodes and responses of the test",
            .. NodeLog.Of(test).Recent,
        ];

        // The default encoding would throw for the unpaired surrogates that some tests use.
        File.WriteAllBytes(
            Path.Combine(folder.FullName, $"{test.TestMethod.MethodName}.{test.UniqueID[..8]}.log"),
            Encoding.UTF8.GetBytes(string.Join('\n', lines) + '\n')
        );
    }
}
