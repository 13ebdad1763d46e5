using System.CommandLine;
using System.CommandLine.Help;
using Waverless.Cli.Apps;
using Waverless.Cli.Bench;
using Waverless.Cli.Children;
using Waverless.Cli.Clusters;
using Waverless.Cli.Commands;
using Waverless.Cli.Data;
using Waverless.Cli.Dev;
using Waverless.Cli.Diagnosis;
using Waverless.Cli.Events;
using Waverless.Cli.Experiments;
using Waverless.Cli.History;
using Waverless.Cli.Live;
using Waverless.Cli.Maintenance;
using Waverless.Cli.New;
using Waverless.Cli.Search;
using Waverless.Cli.Shells;
using Waverless.Cli.Workflows;

namespace Waverless.Cli;

/// <summary>Defines all commands. To add a command, add it to <see cref="All"/>.</summary>
internal static class CommandTree
{
    /// <summary>The root command. It is created once, because parsing does not change it.</summary>
    public static RootCommand Root { get; } = Create();

    private static IEnumerable<Command> All =>
        [
            NewCommand.Create(),
            DevCommand.Create(),
            ValidateCommand.Create(),
            DeployCommand.Create(),
            InvokeCommand.Create().WithTenant(),
            AppsCommand.Create(),
            FunctionsCommand.Create(),
            GraphCommand.Create(),
            RollbackCommand.Create(),
            RemoveCommand.Create(),
            ScriptsCommand.Create(),
            LogsCommand.Create().WithTenant(),
            TopCommand.Create(),
            SeriesCommand.Create(),
            EventsCommand.Create(),
            HistoryCommand.Create().WithTenant(),
            TraceCommand.Create().WithTenant(),
            ReplayCommand.Create().WithTenant(),
            JobsCommand.Create().WithTenant(),
            RunsCommand.Create().WithTenant(),
            WorkflowsCommand.Create().WithTenant(),
            SearchCommand.Create().WithTenant(),
            BulkCommand.Create().WithTenant(),
            DeadLettersCommand.Create().WithTenant(),
            TimersCommand.Create().WithTenant(),
            TriggersCommand.Create(),
            FlowCommand.Create().WithTenant("limits", "set-limit", "reset-limit", "resume-limit"),
            KvCommand.Create().WithTenant("list"),
            LocksCommand.Create().WithTenant(),
            NodesCommand.Create(),
            MembersCommand.Create(),
            PlacementCommand.Create(),
            SessionCommand.Create(),
            DrainCommand.Create(),
            JoinTokenCommand.Create(),
            CaCommand.Create(),
            BackupCommand.Create(),
            RestoreCommand.Create(),
            ExportCommands.CreateExport(),
            ExportCommands.CreateImport(),
            ExportCommands.CreateTenant(),
            RepairCommand.Create(),
            PostgresCommands.CreateAttach(),
            PostgresCommands.CreateDetach(),
            PostgresCommands.CreateMarkRestored(),
            CheckCommand.Create(),
            SizeCommand.Create(),
            AuditCommand.Create().WithTenant(),
            WaitCommand.Create(),
            DoctorCommand.Create(),
            CompletionCommand.Create(),
            BenchCommand.Create(),
            ExperimentsCommand.Create(),
            NodeCommand.Create(),
            WorkloadsCommand.Create(),
        ];

    /// <summary>Returns the full name of a command, such as <c>waverless kv get</c>.</summary>
    public static string PathOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent
            ? $"{PathOf(parent)} {command.Name}"
            : "waverless";

    private static RootCommand Create()
    {
        var root = new RootCommand("Runs, monitors and repairs Waverless nodes, and deploys apps.");
        foreach (var option in root.Options.OfType<HelpOption>())
        {
            option.Action = new HelpWithExamples((HelpAction)option.Action!);
            foreach (var alias in (string[])["-?", "/?", "/h"])
            {
                option.Aliases.Remove(alias);
            }
        }

        root.Add(GlobalOptions.Url);
        root.Add(GlobalOptions.Key);
        root.Add(GlobalOptions.Json);
        foreach (var command in All)
        {
            root.Add(command);
        }

        return root;
    }
}
