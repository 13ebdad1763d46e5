using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Waverless.Diagnostics.Runs;
using Waverless.Hosting.Support;

namespace Waverless.Hosting.Views;

/// <summary>
/// Resource usage is also recorded while a node is idle and the dashboard is closed.
/// </summary>
public sealed class IdleCourseTests
{
    [Fact]
    public async Task An_idle_node_records_its_memory_in_each_time_series_step()
    {
        const int Steps = 6;
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartAsync(
            waverless => waverless.UseMemory(),
            host => host.Services.AddSingleton<TimeProvider>(time)
        );
        var start = time.GetUtcNow().ToUnixTimeSeconds();
        for (var i = 0; i < Steps; i++)
        {
            time.Advance(TimeSpan.FromSeconds(RunLimits.StepSeconds));
        }

        var course = node.Node.Runs.GetTimeSeries(start, inLongSteps: false);
        Assert.Equal(Steps, course.Count);
        Assert.All(course, step => Assert.NotEqual(0, step.Process.MemoryBytes));
    }
}
