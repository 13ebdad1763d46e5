using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipelines;
using Waverless.Invocations;

namespace Waverless.Wasm.Files;

/// <summary>A C program with input that arrives in parts, and as a component.</summary>
public sealed class CommandTests : IDisposable
{
    private readonly FileGuest _guest = new();

    public void Dispose() => _guest.Dispose();

    [Fact]
    public async Task A_poll_of_input_that_has_not_arrived_ends_at_its_timeout_or_the_deadline()
    {
        await using var app = await _guest.LoadAsync();
        var (first, second) = (new Pipe(), new Pipe());
        await first.Writer.WriteAsync("poll 1\nexit 0\n"u8.ToArray());
        await second.Writer.WriteAsync("poll -1\nexit 0\n"u8.ToArray());

        var early = await app.InvokeAsync("run", Payload.From(first.Reader));
        var late = await app.InvokeAsync(
            "run",
            Payload.From(second.Reader),
            timeout: TimeSpan.FromMilliseconds(50)
        );

        Assert.Equal(("0\n", InvocationStatus.TimedOut), (early.Text, late.Status));
    }

    [Fact]
    public async Task A_poll_ends_when_input_arrives()
    {
        await using var app = await _guest.LoadAsync();
        var pipe = new Pipe(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var running = Task.Run(() => app.InvokeAsync("run", Payload.From(pipe.Reader)));

        await pipe.Writer.WriteAsync("poll -1\n"u8.ToArray());
        await pipe.Writer.WriteAsync("exists /tmp\n"u8.ToArray());
        await pipe.Writer.CompleteAsync();

        Assert.Equal("1\n0\n", (await running).Text);
    }

    [DeepRunFact]
    public async Task A_program_that_is_wrapped_as_a_component_has_the_same_surroundings()
    {
        _guest.Add("prices", "tea");
        await using var app = await _guest.LoadAsync(
            new() { Arguments = ["-v"], TempBytes = 60_000 },
            path: await WrapAsync()
        );

        await FileGuest.CheckAsync(
            app,
            "args = run,-v,2; print /files/prices = tea,0; unlink prices = -69",
            "mkdir /tmp/d; open 0 /tmp/d/a wca; say 0 hi = 2; rename /tmp/d /tmp/e",
            "symlink e/a /tmp/s; link /tmp/e/a /tmp/h; print /tmp/s = hi,0; list /tmp = .,..,e,s,h,5",
            "resize 0 60000 = -51; rmdir /tmp/e = -55; exists /tmp/d = -44"
        );
        await FileGuest.CheckAsync(app, "list /tmp = .,..,2");
        Assert.Contains(
            "WAVERLESS_APP=app",
            (await FileGuest.RunAsync(app, ["env", "exit 0"]))[0],
            default
        );
        var failed = await app.InvokeAsync("run", Payload.FromText("complain sorry\nexit 1"));
        Assert.Equal(InvocationStatus.Failed, failed.Status);
        Assert.Contains("sorry", failed.Error, default);
    }

    private async Task<string> WrapAsync()
    {
        var path = Path.Combine(_guest.Folder, "component.wasm");
        try
        {
            using var tool = Process.Start(
                "jco",
                ["new", FileGuest.Module, "--wasi-command", "-o", path]
            );
            await tool.WaitForExitAsync();
            Assert.Equal(0, tool.ExitCode);
        }
        catch (Win32Exception)
        {
            Assert.Skip("jco is not installed.");
        }

        return path;
    }
}
