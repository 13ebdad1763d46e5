using System.Reflection;
using System.Runtime.CompilerServices;
using Xunit.v3;

[assembly: NodeLogCheck]
[assembly: AssemblyFixture(typeof(NodeLogCheckAttribute))]

namespace Waverless.Shared;

/// <summary>
/// Fails a test if a node has logged a warning or error that the test did not declare. As a fixture,
/// this class also checks nodes that are stopped after the test method, and the nodes of other fixtures.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class NodeLogCheckAttribute
    : BeforeAfterTestAttribute,
        INotifyTestLifecycle,
        INotifyTestClassLifecycle,
        INotifyTestAssemblyLifecycle
{
    /// <summary>Sets the observer that each host's log and each child process asks for.</summary>
    [ModuleInitializer]
    internal static void Observe() =>
        AppContext.SetData(
            "Waverless.LogObserver",
            new Func<Action<string, int, int, string, Exception?>>(() => NodeLog.Current.Add)
        );

    public override void After(MethodInfo methodUnderTest, IXunitTest test) =>
        NodeLog.Of(test).Verify();

    public void OnTestStarting(IXunitTest test)
    {
        // Creating the scope passes the test's declarations to the fixtures.
        NodeLog.Of(test);
        SetRunning(test, true);
    }

    public void OnTestFinished(IXunitTest test)
    {
        SetRunning(test, false);
        NodeLog.Of(test).Verify();
    }

    public void OnTestClassStarting(IXunitTestClass testClass) { }

    public void OnTestClassFinished(IXunitTestClass testClass) => NodeLog.Of(testClass).Verify();

    public void OnTestAssemblyStarting(IXunitTestAssembly testAssembly) { }

    public void OnTestAssemblyFinished(IXunitTestAssembly testAssembly) =>
        NodeLog.OfAssembly.Verify();

    private static void SetRunning(IXunitTest test, bool isRunning)
    {
        NodeLog.Of(test.TestCase.TestClass).SetRunning(test.TestDisplayName, isRunning);
        NodeLog.OfAssembly.SetRunning(test.TestDisplayName, isRunning);
    }
}
