using System.IO.Pipes;
using Waverless.Cli.Hosts;
using Waverless.Cli.Terminals;

namespace Waverless.Cli;

public sealed class PipedOutputTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task Watch_exits_when_its_output_pipe_is_closed()
    {
        await using var reader = new AnonymousPipeServerStream(PipeDirection.In);
        await using var pipe = new AnonymousPipeClientStream(
            PipeDirection.Out,
            reader.ClientSafePipeHandle
        );
        await using var output = new PipedOutput(pipe);
        await using var text = new StreamWriter(output) { AutoFlush = true };
        var terminal = new Terminal
        {
            Out = text,
            Error = TextWriter.Null,
            OpenOutput = () => output,
            OpenInput = () => Stream.Null,
            OutputClosed = output.Closed,
        };
        await reader.DisposeAsync();

        string[] line = ["kv", "watch", "shop", "seen_", "--url", $"{node.Tool.Node}"];
        var watching = Tool.RunAsync(line, terminal, TestContext.Current.CancellationToken);
        while (!watching.IsCompleted)
        {
            (await node.Tool.RunAsync("kv", "set", "shop", "seen_a", "1")).Ends(ExitCode.Ok);
        }

        Assert.Equal((int)ExitCode.Ok, await watching);
    }
}
