using System.CommandLine;

namespace Waverless.Cli.Commands;

/// <summary>Filter options that many commands share.</summary>
internal static class ScopeOptions
{
    public static Option<string?> App { get; } =
        new("--app") { Description = "Only this app", HelpName = "APP" };

    public static Option<string?> Function { get; } =
        new("--function") { Description = "Only this function of the app", HelpName = "NAME" };

    /// <summary>The node's client adds this option to every request.</summary>
    public static Option<string?> Tenant { get; } =
        new("--tenant") { Description = "Runs the command as this tenant", HelpName = "ID" };

    public static Option<string?> Text { get; } =
        new("--text") { Description = "Only items that contain this text", HelpName = "TEXT" };

    public static Option<string?> Node { get; } =
        new("--node")
        {
            Description = "Only data from this node. Default: all nodes of the cluster",
            HelpName = "ID",
        };

    /// <summary>Adds <see cref="Tenant"/> to a command, or else to its subcommands.</summary>
    public static Command WithTenant(this Command command, params string[] except)
    {
        foreach (
            var one in command.Subcommands.DefaultIfEmpty(command).ExceptBy(except, one => one.Name)
        )
        {
            one.Add(Tenant);
        }

        return command;
    }
}
