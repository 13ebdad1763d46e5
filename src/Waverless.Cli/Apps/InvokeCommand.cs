using System.CommandLine;
using System.Text;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary><c>waverless invoke</c>: calls any function, regardless of its triggers.</summary>
internal static class InvokeCommand
{
    private static readonly Argument<string> Function = new("function")
    {
        Description = "The address of the function: app/function",
    };

    private static readonly Argument<string?> Payload = new("payload")
    {
        Description = "The payload for the function",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> Type = new("--type")
    {
        Description = "The payload's media type",
        HelpName = "TYPE",
    };

    private static readonly Option<string?> Partition = new("--partition")
    {
        Description = "The value that selects the partition",
        HelpName = "TEXT",
    };

    public static Command Create() =>
        new ToolCommand(
            "invoke",
            "Calls a function and prints its response. The exit code is 1 if the function fails",
            "waverless invoke hello/greet Ada",
            "waverless invoke shop/order --file order.json --type application/json"
        )
        {
            Function,
            Payload,
            InputOption.File,
            Type,
            Partition,
        }.WithAction(RunAsync);

    private static async Task<ExitCode> RunAsync(CommandRun run, CancellationToken ct)
    {
        var address = run.Get(Function).Split('/');
        if (address is not [{ Length: > 0 } app, { Length: > 0 } function])
        {
            throw ToolException.Usage(
                $"'{run.Get(Function)}' is not the address of a function; expected app/function."
            );
        }

        using var body = await run.ReadInputAsync(run.GetOptional(Payload), ct);
        if (body is not null && run.Get(Type) is { } type)
        {
            body.Headers.ContentType = InputOption.MediaTypeOf(type);
        }

        var response = await run.Node.PostAsync<InvokeResult>(
            $"functions/{Uri.EscapeDataString(app)}/{Uri.EscapeDataString(function)}/invoke",
            QueryText.Of(("partition", run.Get(Partition))),
            body,
            ct
        );
        return await PrintAsync(run, response, ct);
    }

    private static async Task<ExitCode> PrintAsync(
        CommandRun run,
        NodeResponse<InvokeResult> response,
        CancellationToken ct
    )
    {
        var isCompleted = response.Value.Outcome == "completed";
        if (run.Output.IsJson)
        {
            run.Output.Json(response.Json);
        }
        else if (!isCompleted)
        {
            throw new ToolException(
                ExitCode.Failed,
                "function_failed",
                $"{run.Get(Function)} ended with status {response.Value.Outcome}: {response.Value.Error}",
                $"For details, run: waverless trace {response.Value.Trace}"
            );
        }
        else
        {
            var bytes =
                response.Value.BodyBase64 ?? Encoding.UTF8.GetBytes(response.Value.Body ?? "");
            using var content = new ByteArrayContent(bytes);
            await run.Output.CopyAsync(content, ct);
            if (response.Value.ResponseStatus is >= 300 and var status)
            {
                run.Output.Note($"The function has responded with status {status}.");
            }
        }

        return isCompleted ? ExitCode.Ok : ExitCode.Failed;
    }
}
