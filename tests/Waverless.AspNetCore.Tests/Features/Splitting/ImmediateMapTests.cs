using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Splitting;

namespace Waverless.AspNetCore.Management;

/// <summary>The services of a .NET function without a transaction commit past its run.</summary>
public sealed class ImmediateMapTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_map_without_a_transaction_does_not_run_again_for_a_lost_file()
    {
        var maps = 0;
        var shares = 0;
        Action? loseFiles = null;
        await using var node = await WebNode.StartAsync(waverless =>
            waverless
                .AddFunction("app/map", Map, f => f.SplitsInput().Commit(CommitMode.Immediate))
                .AddFunction("app/reduce", Reduce, f => f.GathersFrom("map").Concurrency(1))
        );
        var scratch = node.Services.GetRequiredService<Node>().Parts.Scratch;
        loseFiles = () => scratch.ListGroups().ToList().ForEach(scratch.Delete);
        var runs = node.Services.GetRequiredService<ISplitRuns>();
        using var input = new MemoryStream("a\nb\nc\nd\ne\nf\ng\nh\n"u8.ToArray());

        await runs.StartAsync("app/map", input, "a", Ct);
        var run = await runs.WaitAsync("app/map", "a", Ct);

        Assert.Equal(SplitRunState.Succeeded, run.State);
        Assert.Equal(input.Length, run.ResultBytes);
        Assert.Equal(1, maps);

        string Map(string part)
        {
            Interlocked.Increment(ref maps);
            return part;
        }

        string Reduce(string share)
        {
            if (Interlocked.Increment(ref shares) == 1)
            {
                loseFiles!();
            }

            return share;
        }
    }
}
