using Waverless.Invocations;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>
/// A cluster gets three times the load that it can handle, from clients that retry. Its throughput
/// stays high during the overload, and returns to normal soon afterwards.
/// </summary>
public sealed class ClusterOverloadTests(ITestOutputHelper output)
{
    private const int Begins = OverloadStorm.CalmSeconds;
    private static readonly int Ends = Begins + OverloadStorm.OverloadSeconds;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Tests a short queue, the default queue, whose waiting time exceeds the timeout of the
    /// clients, and clients whose timeout is unknown to the cluster, so that it also runs abandoned
    /// requests.
    /// </summary>
    [DeepRunTheory]
    [InlineData(16, true, 1)]
    [InlineData(Apps.FunctionLimits.QueueDefault, true, 2)]
    [InlineData(Apps.FunctionLimits.QueueDefault, false, 3)]
    public void An_overloaded_cluster_keeps_its_throughput_and_recovers_afterwards(
        int queue,
        bool knowsPatience,
        int seed
    )
    {
        var storm = new OverloadStorm(seed, queue, Patience, knowsPatience);
        storm.Run();
        var perSecond = storm.Good.Zip(storm.Asked, (good, asked) => $"{good}/{asked}");
        output.WriteLine($"of use/asked in each second: {string.Join(' ', perSecond)}");
        output.WriteLine($"{string.Join(' ', storm.Answers)}, longest {storm.Longest}");

        // The load was three times the capacity.
        var asked = storm.Asked.Skip(Begins).Take(OverloadStorm.OverloadSeconds).Average();
        Assert.InRange(asked, 2.8 * OverloadStorm.Capacity, 3.2 * OverloadStorm.Capacity);

        // During the overload, at least 90 % of the capacity produces useful responses.
        var during = storm.Good.Skip(Begins).Take(OverloadStorm.OverloadSeconds).Average();
        Assert.True(during > 0.9 * OverloadStorm.Capacity, $"only {during}/s were useful");

        // Ten seconds after the overload, nearly all requests succeed.
        var after = storm.Good.Skip(Ends + 10).Sum();
        var askedAfter = storm.Asked.Skip(Ends + 10).Sum();
        Assert.True(after >= 0.97 * askedAfter, $"only {after} of {askedAfter} were useful");

        // Every request got a response before its deadline.
        Assert.DoesNotContain(
            storm.Answers.Keys,
            status =>
                status
                    is not (
                        InvocationStatus.Completed
                        or InvocationStatus.QueueFull
                        or InvocationStatus.TimedOut
                        or InvocationStatus.Overloaded
                    )
        );
        var deadline = knowsPatience ? Patience : Apps.FunctionLimits.TimeoutDefault;
        Assert.True(storm.Longest <= deadline + Patience, $"{storm.Longest}");
    }
}
