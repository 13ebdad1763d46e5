using System.Runtime.CompilerServices;

namespace Waverless.Testing.Workflows;

/// <summary>Ways in which a library awaits its callbacks. Each returns their results for a and b.</summary>
internal static class LibraryShapes
{
    private static readonly string[] Names = ["a", "b"];

    public static Dictionary<string, Func<Func<string, Task<string>>, Task<string>>> All { get; } =
        new()
        {
            ["loop"] = async run =>
                await Wrap(run, "a").ConfigureAwait(false) + await Wrap(run, "b"),
            ["value"] = async run =>
                await Value(run, "a") + await Value(run, "b").ConfigureAwait(false),
            ["pooled"] = async run =>
                await Pooled(run, "a") + await Pooled(run, "b").ConfigureAwait(false),
            ["all"] = run => Join(name => Wrap(run, name)),
            ["any"] = run =>
                Join(async name => await await Task.WhenAny(run(name)).ConfigureAwait(false)),
            ["stream"] = async run =>
                string.Concat(
                    await Stream(run).Where(one => one != "").ToListAsync().ConfigureAwait(false)
                ),
            ["each"] = async run =>
                string.Concat(
                    await Task.WhenAll(await Task.WhenEach(Names.Select(run)).ToListAsync())
                ),
            ["shared"] = run =>
            {
                var first = Wrap(run, "a");
                return Join(async name =>
                    await first.ConfigureAwait(false) == name ? name : await run(name)
                );
            },
            ["semaphore"] = async run =>
            {
                using var gate = new SemaphoreSlim(1);
                using var source = new CancellationTokenSource();
                return await Join(async name =>
                {
                    await gate.WaitAsync(source.Token).ConfigureAwait(false);
                    var result = await run(name).ConfigureAwait(false);
                    gate.Release();
                    return result;
                });
            },
            ["cancelled"] = async run =>
            {
                using var gate = new SemaphoreSlim(0);
                using var source = new CancellationTokenSource();
                var waiting = gate.WaitAsync(source.Token);
                var first = await run("a");
                source.Cancel();
                await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return first + await run("b");
            },
            ["yield"] = run =>
                Join(async name =>
                {
                    await Task.Yield();
                    await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                    return await run(name);
                }),
            ["blocking"] = run =>
            {
                using var done = new ManualResetEventSlim();
                var yielding = YieldAsync();
                _ = Task.Run(done.Set);
                done.Wait();
                yielding.Wait();
                Task.Run(async () => await Task.Yield()).Wait();
                return Join(run);
            },
        };

    private static async Task YieldAsync() =>
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private static async Task<string> Join(Func<string, Task<string>> run) =>
        string.Concat(await Task.WhenAll(Names.Select(run)).ConfigureAwait(false));

    private static async Task<string> Wrap(Func<string, Task<string>> run, string name) =>
        await run(name).ConfigureAwait(false);

    private static async ValueTask<string> Value(Func<string, Task<string>> run, string name) =>
        await run(name).ConfigureAwait(false);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<string> Pooled(Func<string, Task<string>> run, string name) =>
        await run(name).ConfigureAwait(false);

    private static async IAsyncEnumerable<string> Stream(Func<string, Task<string>> run)
    {
        yield return await run("a");
        yield return await run("b").ConfigureAwait(false);
    }
}
