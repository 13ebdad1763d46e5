using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Events;

/// <summary><c>waverless runs</c>: starts, follows and cancels split runs, and saves their data.</summary>
internal static class RunsCommand
{
    private const int UploadBufferBytes = 256 << 10;

    private static readonly Argument<string> Function = new("function")
    {
        Description = "The function that splits: app/function",
    };

    private static readonly Argument<string> Name = new("name")
    {
        Description = "The name of the run, from 'list'",
    };

    private static readonly Option<string?> State = new("--state")
    {
        Description =
            "receiving, running, ending, succeeded, failed or cancelled. Separate several by commas",
        HelpName = "STATE",
    };

    private static readonly Argument<string> Input = new("file")
    {
        Description = "The input, or - for standard input",
    };

    private static readonly Argument<int> Part = new("part")
    {
        Description = "The number of a failing part, from 'show'",
    };

    private static readonly Option<string?> NewName = new("--name")
    {
        Description = "The name of the run. Default: a generated name",
        HelpName = "NAME",
    };

    private static readonly Option<string?> Type = new("--type")
    {
        Description = "The input's media type",
        HelpName = "TYPE",
    };

    private static readonly Option<string?> Encoding = new("--encoding")
    {
        Description = "The input's compression, such as gzip",
        HelpName = "ENCODING",
    };

    private static readonly Option<string?> Query = new("--query")
    {
        Description = "The run's parameters, such as 'word=sea&min=2'",
        HelpName = "QUERY",
    };

    private static readonly Option<string?> Output = new("--output")
    {
        Description = "Saves the data in this file. '-' is standard output",
        HelpName = "PATH",
    };

    public static Command Create() =>
        new ToolCommand(
            "runs",
            "Starts, follows and cancels the runs of a function that splits its input",
            "waverless runs list words/map"
        )
        {
            new ToolCommand(
                "list",
                "Lists the runs of a function that splits, by name",
                "waverless runs list words/map --state receiving,running"
            )
            {
                Function,
                State,
                PageOptions.Limit,
                PageOptions.After,
            }.WithAction(ListAsync),
            new ToolCommand(
                "show",
                "Shows a run with its outputs or its failed part",
                "waverless runs show words/map book"
            )
            {
                Function,
                Name,
            }.WithAction(ShowAsync),
            new ToolCommand(
                "start",
                "Uploads an input and follows its run. The exit code is 1 unless the run succeeds",
                "waverless runs start words/map book.txt --name book --output counts.tsv"
            )
            {
                Function,
                Input,
                NewName,
                Type,
                Encoding,
                Query,
                Output,
            }.WithAction(StartAsync),
            new ToolCommand(
                "follow",
                "Shows the progress of a run until it ends. The exit code is 1 unless it succeeds",
                "waverless runs follow words/map book --output counts.tsv"
            )
            {
                Function,
                Name,
                Output,
            }.WithAction((run, ct) => FollowAsync(run, run.Get(Name), startedAt: null, ct)),
            new ToolCommand(
                "result",
                "Prints or saves the result of a run that has succeeded",
                "waverless runs result words/map book --output counts.tsv"
            )
            {
                Function,
                Name,
                Output,
            }.WithAction((run, ct) => SaveAsync(run, "result", ct)),
            new ToolCommand(
                "part",
                "Prints or saves the bytes of a part that keeps failing",
                "waverless runs part words/map book 17"
            )
            {
                Function,
                Name,
                Part,
                Output,
            }.WithAction((run, ct) => SaveAsync(run, $"parts/{run.Get(Part)}", ct)),
            new ToolCommand(
                "cancel",
                "Cancels a run that has not ended",
                "waverless runs cancel words/map book"
            )
            {
                Function,
                Name,
            }.WithAction(CancelAsync),
        };

    private static async Task ListAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of([
            ("state", run.Get(State)),
            ("limit", run.Get(PageOptions.Limit)),
            ("after", run.Get(PageOptions.After)),
        ]);
        var response = await run.Node.GetAsync<SplitRunList>(ClientOf(run).ListPath, query, ct);
        run.Output.PrintResponse(response, TableOf);
        run.NoteNext(response.Value);
    }

    private static async Task ShowAsync(CommandRun run, CancellationToken ct)
    {
        var (found, json) = await ClientOf(run).GetAsync(run.Get(Name), ct);
        if (run.Output.IsJson)
        {
            run.Output.Json(json);
            return;
        }

        run.Output.Members(
            ("name", found.Name),
            ("tenant", found.Tenant),
            ("state", found.State),
            ("version", found.Version),
            ("progress", RunText.ProgressOf(found)),
            ("input", RunText.InputOf(found)),
            ("started at", found.StartedAt),
            ("ended at", found.EndedAt),
            ("failed function", found.FailedFunction),
            ("failed part", found.FailedPart),
            ("error", found.Error),
            ("result", found.ResultBytes is { } bytes ? Units.Bytes(bytes) : null),
            ("outputs", found.Outputs)
        );
        foreach (var failure in RunText.FailuresOf(found))
        {
            run.Output.Line(new Phrase(failure, Tone.Bad));
        }
    }

    private static async Task StartAsync(CommandRun run, CancellationToken ct)
    {
        var source = run.Get(Input) is "-"
            ? run.Terminal.OpenInput()
            : File.OpenRead(run.Terminal.PathOf(run.Get(Input)));
        using var content = new StreamContent(source, UploadBufferBytes);
        if (run.Get(Type) is { } type)
        {
            content.Headers.ContentType = InputOption.MediaTypeOf(type);
        }

        if (run.Get(Encoding) is { } encoding)
        {
            content.Headers.TryAddWithoutValidation("Content-Encoding", encoding);
        }

        var query = $"{QueryText.Of(("run", run.Get(NewName)))}&{run.Get(Query)}".Trim('?', '&');
        var (name, startedAt) = await ClientOf(run)
            .StartAsync(
                content,
                query,
                () =>
                    source.CanSeek
                        ? $"Sent {Units.Bytes(source.Position)} of {Units.Bytes(source.Length)}"
                        : "Sending",
                ct
            );
        run.Output.Note($"The run '{name}' has its input, and continues if you stop this command.");
        await FollowAsync(run, name, startedAt, ct);
    }

    private static async Task FollowAsync(
        CommandRun run,
        string name,
        DateTimeOffset? startedAt,
        CancellationToken ct
    )
    {
        var response = await ClientOf(run).FollowAsync(name, startedAt, ct);
        var ended = response.Value;
        if (ended.State != "succeeded")
        {
            throw RunClient.Failed(
                $"The run '{name}' has ended as {ended.State}. {ended.Error}".TrimEnd()
            );
        }

        if (run.Get(Output) is { } file)
        {
            await ClientOf(run).SaveAsync(name, "result", file, ended.StartedAt, ct);
        }

        if (run.Get(Output) is not "-")
        {
            run.Output.PrintResponse(response, $"The run '{name}' has succeeded.");
        }
    }

    private static Task SaveAsync(CommandRun run, string data, CancellationToken ct) =>
        ClientOf(run).SaveAsync(run.Get(Name), data, run.Get(Output) ?? "-", startedAt: null, ct);

    private static async Task CancelAsync(CommandRun run, CancellationToken ct)
    {
        var response = await run.Node.SendJsonAsync<CancelResult>(
            HttpMethod.Delete,
            ClientOf(run).PathOf(run.Get(Name)),
            QueryText.None,
            null,
            ct
        );
        run.Output.PrintResponse(
            response,
            response.Value.Cancelled ? "cancellation requested" : "the run had already ended"
        );
    }

    private static RunClient ClientOf(CommandRun run) => new(run, run.Get(Function));

    private static TextTable TableOf(SplitRunList response)
    {
        var table = new TextTable("Name", "State", "Progress", ">Input", "Started", "Error")
        {
            EmptyText = "No runs.",
        };
        foreach (var run in response.Runs)
        {
            table.Add(
                new(run.Tenant is null ? run.Name : $"{run.Tenant}/{run.Name}", Tone.Strong),
                new(run.State, run.State == "failed" ? Tone.Bad : Tone.Plain),
                RunText.ProgressOf(run),
                RunText.InputOf(run),
                Units.Time(run.StartedAt),
                run.Error ?? RunText.FailuresOf(run).FirstOrDefault()
            );
        }

        return table;
    }
}
