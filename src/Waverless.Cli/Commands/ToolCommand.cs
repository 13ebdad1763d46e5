using System.CommandLine;
using Waverless.Cli.Nodes;

namespace Waverless.Cli.Commands;

/// <summary>A command with examples. It converts exceptions to messages and exit codes.</summary>
internal sealed class ToolCommand : Command
{
    /// <summary>Creates a command without an action. Call <c>WithAction</c> to set the action.</summary>
    /// <param name="name">Name of the command.</param>
    /// <param name="description">One sentence that describes the command.</param>
    /// <param name="examples">Complete command lines, at least one.</param>
    public ToolCommand(string name, string description, params string[] examples)
        : base(name, description) => Examples = examples;

    public IReadOnlyList<string> Examples { get; }

    /// <summary>Sets the action of a command that succeeds unless it throws.</summary>
    public ToolCommand WithAction(Func<CommandRun, CancellationToken, Task> body) =>
        WithAction(
            async (run, ct) =>
            {
                await body(run, ct);
                return ExitCode.Ok;
            }
        );

    /// <summary>Sets the action of the command.</summary>
    public ToolCommand WithAction(Func<CommandRun, CancellationToken, Task<ExitCode>> body)
    {
        SetAction(
            async (parsed, ct) =>
            {
                using var run = new CommandRun(parsed);
                return (int)await ExecuteAsync(run, body, ct);
            }
        );
        return this;
    }

    private static async Task<ExitCode> ExecuteAsync(
        CommandRun run,
        Func<CommandRun, CancellationToken, Task<ExitCode>> body,
        CancellationToken ct
    )
    {
        try
        {
            return await body(run, ct);
        }
        catch (ToolException e)
        {
            run.Output.Fail(e);
            return e.Exit;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // A closed output is not an error. For example, 'head' stops reading after a few lines.
            return run.Terminal.OutputClosed.IsCancellationRequested
                ? ExitCode.Ok
                : ExitCode.Interrupted;
        }
        catch (Exception e) when (e is HttpIOException or HttpRequestException)
        {
            // The connection was lost before the response was complete.
            run.Output.Fail(NodeFailures.Unreachable(run.Url, e));
            return ExitCode.Unreachable;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            run.Output.Fail(new ToolException(ExitCode.Failed, "file_failed", e.Message));
            return ExitCode.Failed;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            run.Output.Fail(
                new ToolException(
                    ExitCode.Failed,
                    "unexpected",
                    $"{e.GetType().Name}: {e.Message}",
                    "This is a bug in the tool. Please report it and include the command line."
                )
            );
            return ExitCode.Failed;
        }
    }
}
