namespace Waverless.Wasm.Components.Async;

/// <summary>Runs the scripts of <c>test/async</c> in a checkout of WebAssembly/component-model.</summary>
public sealed class SpecificationTests
{
    private const string Variable = "WAVERLESS_COMPONENT_SCRIPTS";

    [Fact]
    public async Task Each_script_passes_unless_it_needs_threads_or_stackful_exports()
    {
        var folder = Environment.GetEnvironmentVariable(Variable);
        Assert.SkipWhen(folder is null, $"{Variable} does not name a folder of scripts.");
        var output = TestContext.Current.TestOutputHelper!;
        List<string> failures = [];
        foreach (
            var file in new DirectoryInfo(folder).GetFiles("*.wast").OrderBy(file => file.Name)
        )
        {
            var text = await File.ReadAllTextAsync(
                file.FullName,
                TestContext.Current.CancellationToken
            );
            var running = Script.RunAsync(text);
            if (await Record.ExceptionAsync(() => running) is { } failure)
            {
                failures.Add($"{file.Name}: {failure.Message}");
                continue;
            }

            var script = await running;
            output.WriteLine(
                $"{file.Name}: {script.Passed} passed, {script.Unsupported.Count} instances rejected"
            );
            script.Traps.ForEach(trap => output.WriteLine($"  {trap}"));
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }
}
