using Waverless.Wasm.Support;

namespace Waverless.Wasm;

public sealed class SignalStackTests
{
    [FullRunFact]
    public async Task A_thread_that_has_run_a_guest_leaves_no_mappings_behind()
    {
        const int Threads = 1_000;
        Requires.Linux("/proc/self/maps");
        await using var app = await WasmApp.LoadTextAsync(
            """(module (memory (export "memory") 1) (func (export "f")))""",
            "f"
        );
        var before = CountGuardPages();

        for (var count = 0; count < Threads; count++)
        {
            var call = await Task.Factory.StartNew(
                () => app.InvokeAsync("f"),
                TestContext.Current.CancellationToken,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            Assert.True((await call).IsCompleted);
        }

        // The threads of other tests also have guard pages.
        Assert.InRange(CountGuardPages() - before, int.MinValue, Threads / 2);
    }

    private static int CountGuardPages() =>
        File.ReadLines("/proc/self/maps")
            .Select(line => line.Split([' ', '-'], 3))
            .Count(fields =>
                fields[2].StartsWith("---p", StringComparison.Ordinal)
                && Convert.ToUInt64(fields[1], 16) - Convert.ToUInt64(fields[0], 16)
                    == (ulong)Environment.SystemPageSize
            );
}
