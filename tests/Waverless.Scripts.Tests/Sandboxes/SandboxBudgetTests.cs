using Waverless.Invocations;
using static Waverless.Scripts.Sandboxes.TestEngine;

namespace Waverless.Scripts.Sandboxes;

public sealed class SandboxBudgetTests
{
    [Fact]
    public async Task An_app_with_its_share_of_sandboxes_waits_while_other_apps_run()
    {
        using var test = await StartAsync(new() { SandboxesMax = 16 });
        var held = Enumerable.Range(0, 7).Select(_ => test.Image.Open(Settings())).ToList();
        var waiting = test.Image.OpenAsync(Settings());
        var late = test.Image.OpenAsync(Settings() with { Deadline = default }).AsTask();
        var cancelled = test
            .Image.OpenAsync(Settings() with { Cancellation = new(canceled: true) })
            .AsTask();
        Assert.Equal(InvocationStatus.Overloaded, await StatusAsync(late));
        Assert.Equal(InvocationStatus.Cancelled, await StatusAsync(cancelled));
        test.Image.Open(Settings("other")).Dispose();
        Assert.Equal(7, test.Host.Budget.Count);

        held[0].Dispose();
        (await waiting).Dispose();
        held.ForEach(sandbox => sandbox.Dispose());
        Assert.Equal((0, 0L), (test.Host.Budget.Count, test.Host.Budget.Bytes));
    }

    [Fact]
    public async Task Apps_that_allocate_their_share_of_memory_leave_room_for_another_app()
    {
        using var test = await StartAsync(new() { SandboxBytesMax = 64 << 20 });
        var greedy = Enumerable
            .Range(0, 4)
            .Select(app => test.Image.Open(Settings($"app{app}")))
            .ToList();
        foreach (var sandbox in greedy)
        {
            Assert.Equal(
                InvocationStatus.Overloaded,
                await StatusAsync(CallAsync(sandbox, "allocate"))
            );
        }

        Assert.InRange(greedy.Sum(sandbox => sandbox.MemoryBytes), 32 << 20, 64 << 20);
        using var modest = test.Image.Open(Settings());
        Assert.Equal(3, await CallAsync(modest, "grow", 16));
        greedy.ForEach(sandbox => sandbox.Dispose());
    }

    [Fact]
    public async Task Writes_to_the_shared_image_count_as_memory_of_the_app()
    {
        using var test = await StartAsync(new() { SandboxBytesMax = 16 << 20 }, pages: 64);
        using var sandbox = test.Image.Open(Settings());
        await CallAsync(sandbox, "fill", 0, 1, 64 * Page);
        Assert.Equal((64 * Page) + SandboxBudget.OverheadBytes, test.Host.Budget.Bytes);
    }
}
