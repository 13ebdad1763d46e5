using Waverless.EndToEnd.Hosts;

namespace Waverless.EndToEnd.Running;

/// <summary>A faulty guest ends only its own invocation.</summary>
public sealed class FaultTests(SharedNode shared)
{
    [Theory]
    [InlineData("trap", "", 500, "trapped", "unreachable")]
    [InlineData("fail", "", 500, "trapped", "this is why")]
    [InlineData("divide", "0", 500, "trapped", "divide by zero")]
    [InlineData("stray", "", 500, "trapped", "out of bounds")]
    [InlineData("spin", "", 504, "timed_out", "deadline")]
    [InlineData("chatter", "", 504, "timed_out", "deadline")]
    [InlineData("recurse", "", 500, "stack_exhausted", "524288 bytes")]
    [InlineData("overflow", "", 500, "trapped", "out of bounds")]
    [InlineData("exhaust", "", 500, "out_of_memory", "limits: memory")]
    public async Task A_guest_fault_returns_its_cause_and_the_function_name(
        string function,
        string payload,
        int status,
        string code,
        string named
    )
    {
        using var response = await shared.Node.CallAsync($"faults/{function}", payload);
        await response.AssertProblemAsync(status, code, named, $"faults/{function}");
        await shared.Node.AssertAliveAsync();
    }

    [Theory]
    [InlineData("faults/flood", "50000000")]
    [InlineData("command_faults/main", "flood 50000000")]
    public async Task A_result_above_the_size_limit_returns_500(string function, string payload)
    {
        using var response = await shared.Node.CallAsync(function, payload);
        await response.AssertProblemAsync(500, "too_large", "The result", "16777216");
        await shared.Node.AssertAliveAsync();
    }

    [Fact]
    public async Task A_guest_can_grow_its_memory_to_the_limit_and_still_complete()
    {
        Assert.Equal("64", await shared.Node.TextAsync("faults/grow"));
        await shared.Node.AssertAliveAsync();
    }

    [Theory]
    [InlineData("1")]
    [InlineData("abcdefgh")]
    public async Task An_allocator_that_returns_an_invalid_pointer_causes_a_trap(string payload)
    {
        using var response = await shared.Node.CallAsync("bad_allocate/main", payload);
        await response.AssertProblemAsync(500, "trapped", "allocate", "429496729");
        await shared.Node.AssertAliveAsync();
    }

    [FullRunTheory]
    [InlineData("exit 3", 500, "failed", "3")]
    [InlineData("abort", 500, "trapped", "command_faults/main")]
    [InlineData("spin", 504, "timed_out", "command_faults/main")]
    public async Task A_failing_wasi_command_returns_an_error_and_the_node_keeps_serving(
        string order,
        int status,
        string code,
        string named
    )
    {
        using var response = await shared.Node.CallAsync("command_faults/main", order);
        await response.AssertProblemAsync(status, code, named);
        await shared.Node.AssertAliveAsync();
    }

    [Fact]
    public async Task Concurrent_faults_do_not_affect_other_calls()
    {
        string[] faults = ["trap", "recurse", "exhaust", "stray", "overflow", "divide"];
        var calls = Enumerable
            .Range(0, 120)
            .Select(async i =>
            {
                using var response = await shared.Node.CallAsync($"faults/{faults[i % 6]}", "0");
                Assert.Equal(500, (int)response.StatusCode);
            })
            .ToList();
        for (var i = 0; i < 5; i++)
        {
            await shared.Node.AssertAliveAsync();
        }

        await Task.WhenAll(calls);
        await shared.Node.AssertAliveAsync();
    }
}
