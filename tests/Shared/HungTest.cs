using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using Xunit.v3;

[assembly: Waverless.Shared.HungTest]

namespace Waverless.Shared;

/// <summary>
/// Ends the process with the name of the test if a test never ends. Otherwise the whole run would
/// be stopped hours later without the name. To find such tests, set WAVERLESS_TEST_MINUTES=1.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class HungTestAttribute : BeforeAfterTestAttribute
{
    /// <summary>Several times the duration of the longest test on a busy machine.</summary>
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(
        int.TryParse(
            Environment.GetEnvironmentVariable("WAVERLESS_TEST_MINUTES"),
            CultureInfo.InvariantCulture,
            out var minutes
        )
            ? minutes
            : DeepRun.Choose(6, 60)
    );

    private readonly ConcurrentDictionary<string, Timer> _running = new();

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (!test.Explicit)
        {
            var error = $"'{test.TestDisplayName}' did not end within {_patience}.";
            _running[test.UniqueID] = new Timer(
                _ =>
                {
                    LogOfFailures.Write(test, error);
                    Environment.FailFast(error);
                },
                null,
                _patience,
                Timeout.InfiniteTimeSpan
            );
        }
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (_running.TryRemove(test.UniqueID, out var timer))
        {
            timer.Dispose();
        }
    }
}
