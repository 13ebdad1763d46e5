using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Events;

/// <summary><c>waverless flow</c>: shows queues, pauses events, and changes limits.</summary>
internal static class FlowCommand
{
    private const string AllApps = "*";

    private static readonly Argument<string> Target = new("target")
    {
        Description = "APP, APP/FUNCTION, or '*' for a key in all apps",
    };

    // An argument, because the option --key is the API key.
    private static readonly Argument<string?> Key = new("key")
    {
        Description = "Only this fairness key",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Argument<string> Limit = new("name")
    {
        Description = "The limit, from 'limits'",
    };

    public static Command Create() =>
        new ToolCommand(
            "flow",
            "Shows what events wait for, pauses them, and changes limits",
            "waverless flow queues"
        )
        {
            CreateQueues(),
            CreateWaiting(),
            CreatePause("pause", "Pauses the events of an app, function, timer or fairness key"),
            CreatePause("resume", "Ends the pause of an app, function, timer or fairness key"),
            ListCommand.Create<FlowRuleList>(
                "rules",
                "Lists the pauses, weights and backlog quotas",
                "waverless flow rules",
                "flow/rules",
                TableOf,
                ScopeOptions.App,
                ScopeOptions.Text
            ),
            CreateSetKey(),
            new ToolCommand(
                "limits",
                "Lists the named limits with their values",
                "waverless flow limits"
            ).WithAction(
                async (run, ct) =>
                    run.Output.PrintResponse(
                        await run.Node.GetAsync<LimitList>("flow/limits", QueryText.None, ct),
                        TableOf
                    )
            ),
            CreateSetLimit(),
            Posting(
                new(
                    "reset-limit",
                    "Restores the declared values of a named limit",
                    "waverless flow reset-limit mail-api"
                )
                {
                    Limit,
                },
                run => [("name", run.Get(Limit))]
            ),
            Posting(
                new(
                    "resume-limit",
                    "Ends the requested delays of a named limit, and lets its open circuits probe",
                    "waverless flow resume-limit mail-api"
                )
                {
                    Limit,
                },
                run => [("name", run.Get(Limit))]
            ),
        };

    private static ToolCommand CreateQueues()
    {
        var keys = OptionOf(
            "--keys",
            "N",
            "Number of keys for each function, up to 100. Default: 10"
        );
        return new ToolCommand(
            "queues",
            "Shows the backlog of each function and of its largest keys",
            "waverless flow queues --app shop"
        )
        {
            ScopeOptions.App,
            ScopeOptions.Function,
            keys,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    ("app", run.Get(ScopeOptions.App)),
                    ("function", run.Get(ScopeOptions.Function)),
                    ("keys", run.Get(keys))
                );
                run.Output.PrintResponse(
                    await run.Node.GetAsync<QueueList>("flow/queues", query, ct),
                    TableOf
                );
            }
        );
    }

    private static ToolCommand CreateWaiting()
    {
        var function = new Argument<string>("function") { Description = "APP/FUNCTION" };
        return new ToolCommand(
            "waiting",
            "Lists the waiting events of a function, with the reason of each wait",
            "waverless flow waiting shop/send acme"
        )
        {
            function,
            Key,
            PageOptions.Limit,
            PageOptions.After,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    ("function", run.Get(function)),
                    ("key", run.GetOptional(Key)),
                    ("limit", run.Get(PageOptions.Limit)),
                    ("after", run.Get(PageOptions.After))
                );
                var response = await run.Node.GetAsync<WaitingList>("flow/waiting", query, ct);
                run.Output.PrintResponse(response, TableOf);
                run.NoteNext(response.Value);
            }
        );
    }

    private static ToolCommand CreatePause(string name, string description) =>
        Posting(
            new(
                name,
                description,
                $"waverless flow {name} shop/send",
                $"waverless flow {name} shop acme",
                $"waverless flow {name} shop --timer report"
            )
            {
                Target,
                Key,
            },
            run => TargetOf(run, run.GetOptional(Key)),
            ("timer", OptionOf("--timer", "NAME", "Only this timer of the app"))
        );

    private static ToolCommand CreateSetKey()
    {
        var key = new Argument<string>("key") { Description = "The fairness key" };
        return Posting(
            new(
                "set-key",
                "Sets the weight or the backlog quota of a fairness key",
                "waverless flow set-key shop acme --weight 3"
            )
            {
                Target,
                key,
            },
            run => TargetOf(run, run.Get(key)),
            ("weight", OptionOf("--weight", "N", "0.001 to 1000. 'none' removes the weight")),
            (
                "backlogMax",
                OptionOf(
                    "--backlog-max",
                    "N",
                    "Number of events. 'none' restores the declared quota"
                )
            )
        );
    }

    private static ToolCommand CreateSetLimit() =>
        Posting(
            new(
                "set-limit",
                "Changes values of a named limit, and keeps its other values",
                "waverless flow set-limit mail-api --rate 50/1s"
            )
            {
                Limit,
            },
            run => [("name", run.Get(Limit))],
            ("concurrency", OptionOf("--concurrency", "N", "Concurrent runs, or 'none'")),
            ("rate", OptionOf("--rate", "N/TIME", "Runs per period, or 'none'")),
            (
                "concurrencyPerKey",
                OptionOf("--concurrency-per-key", "N", "Concurrent runs of each key, or 'none'")
            ),
            (
                "ratePerKey",
                OptionOf("--rate-per-key", "N/TIME", "Runs of each key per period, or 'none'")
            ),
            (
                "circuitBreaker",
                OptionOf(
                    "--circuit-breaker",
                    "N/TIME",
                    "Failures in a row and the pause, or 'none'"
                )
            )
        );

    private static Option<string?> OptionOf(string name, string value, string description) =>
        new(name) { Description = description, HelpName = value };

    private static (string, object?)[] TargetOf(CommandRun run, string? key)
    {
        var target = run.Get(Target);
        return
        [
            (
                target.Contains('/', StringComparison.Ordinal) ? "function" : "app",
                target == AllApps ? null : target
            ),
            ("key", key),
        ];
    }

    /// <summary>Makes a command post its arguments and options to the route of the same name.</summary>
    private static ToolCommand Posting(
        ToolCommand command,
        Func<CommandRun, (string, object?)[]> arguments,
        params (string Name, Option<string?> Option)[] options
    )
    {
        Array.ForEach(options, one => command.Add(one.Option));
        return command.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of([
                    .. arguments(run),
                    .. options.Select(one => (one.Name, (object?)run.Get(one.Option))),
                ]);
                var response = await run.Node.PostAsync<FlowChangeResult>(
                    "flow/" + command.Name,
                    query,
                    null,
                    ct
                );
                run.Output.PrintResponse(response, new Phrase(response.Value.Text, Tone.Good));
                foreach (var node in response.Value.Unreached)
                {
                    run.Output.Note(
                        $"Node {node} did not respond. It applies the change when it reconnects."
                    );
                }
            }
        );
    }

    private static TextTable TableOf(QueueList list)
    {
        var table = new TextTable("Function", "Key", ">Waiting", ">Running", ">Oldest", "Waits for")
        {
            EmptyText = "No events are waiting or running.",
        };
        foreach (var queue in list.Queues)
        {
            foreach (var one in queue.Keys.Where(key => key.Key is not null).Prepend(queue.Total))
            {
                table.AddFor(
                    one.Tenant,
                    new(queue.Function, one.Key is null ? Tone.Strong : Tone.Quiet),
                    one.Key ?? "(all)",
                    Units.Count(one.Waiting) + (queue.Complete ? "" : "+"),
                    Units.Count(one.Running),
                    Units.Duration(one.Waiting > 0 ? one.OldestMs : null),
                    one.WaitsFor?.Text
                );
            }
        }

        return table;
    }

    private static TextTable TableOf(WaitingList list)
    {
        var table = new TextTable("Id", "Kind", "Key", "Created", ">Attempts", "Waits for", "Until")
        {
            EmptyText = list.Next is null
                ? "No waiting events."
                : "No matching events on this page.",
        };
        foreach (var one in list.Events)
        {
            table.AddFor(
                one.Tenant,
                one.Job ?? one.Id,
                one.Job is null ? one.Kind : "job",
                one.Key,
                Units.Time(one.CreatedAt),
                Units.Count(one.Attempts),
                one.WaitsFor.Text,
                Units.Time(one.WaitsFor.Until)
            );
        }

        return table;
    }

    private static TextTable TableOf(FlowRuleList list)
    {
        var table = new TextTable("Target", "State", ">Weight", ">Backlog quota")
        {
            EmptyText = "No pauses, weights or quotas.",
        };
        foreach (var rule in list.Rules)
        {
            table.AddFor(
                rule.Tenant,
                rule.Target,
                new(rule.Paused ? "paused" : "", Tone.Warning),
                FormattableString.Invariant($"{rule.Weight}"),
                Units.Count(rule.BacklogMax)
            );
        }

        return table;
    }

    private static TextTable TableOf(LimitList list)
    {
        var table = new TextTable(
            "Limit",
            ">Rate",
            ">Concurrency",
            ">Rate per key",
            ">Concurrency per key",
            "Breaker",
            "Values",
            ">Running",
            "Waits for"
        )
        {
            EmptyText = "No named limits.",
        };
        foreach (var (name, values, _, isChanged, running, wait) in list.Limits)
        {
            table.Add(
                new(name, Tone.Strong),
                values.Rate?.Text,
                Units.Count(values.Concurrency),
                values.RatePerKey?.Text,
                Units.Count(values.ConcurrencyPerKey),
                values.CircuitBreaker?.Text,
                isChanged ? "changed" : "declared",
                Units.Count(running),
                wait?.Text
            );
        }

        return table;
    }
}
