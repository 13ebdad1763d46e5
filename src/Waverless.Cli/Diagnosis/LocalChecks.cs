using Waverless.Cli.Terminals;
using Waverless.Hosting.Checks;

namespace Waverless.Cli.Diagnosis;

/// <summary>
/// Checks whether this machine meets the requirements of a node. No node has to be running.
/// </summary>
internal static class LocalChecks
{
    private const string ControlGroups = "/sys/fs/cgroup/cgroup.controllers";

    /// <summary>
    /// A program that is part of every JDK with CRaC, even where CRaC does not work.
    /// </summary>
    private const string CracProgram = "simengine";

    private static readonly (string Program, string Artifact)[] Languages =
    [
        ("java", "app.jar"),
        ("node", "app.mjs"),
        ("python3", "app.py"),
        ("dotnet", "app.dll"),
    ];

    /// <summary>Runs the checks and returns their results.</summary>
    /// <param name="terminal">Gives access to environment variables.</param>
    /// <param name="folder">Data folder of a node, or another folder on the same disk.</param>
    public static IEnumerable<Finding> Find(Terminal terminal, string folder) =>
        [
            MachineChecks.Runtime(),
            MachineChecks.Quic(),
            MachineChecks.Criu(),
            Crac(terminal),
            Groups(),
            MachineChecks.Flush(folder, terminal.Time),
            .. Languages.Select(language =>
                Language(terminal, language.Program, language.Artifact)
            ),
        ];

    private static Finding Crac(Terminal terminal)
    {
        var home = terminal.Variable("JAVA_HOME") is { Length: > 0 } set
            ? set
            : Path.GetDirectoryName(Path.GetDirectoryName(Target(terminal.FindProgram("java"))));
        var isThere = home is not null && File.Exists(Path.Combine(home, "lib", CracProgram));
        return new Finding(
            "crac",
            Standing.Unavailable,
            isThere ? $"The JDK in {home} supports CRaC." : "No JDK with CRaC was found."
        )
        {
            Means = "Waverless creates checkpoints with CRIU and does not use CRaC.",
        };
    }

    private static Finding Groups() =>
        File.Exists(ControlGroups)
            ? new Finding("control groups", Standing.Ok, "cgroup v2 is available.")
            : new Finding("control groups", Standing.Unavailable, "cgroup v2 is not available.")
            {
                Means = "Apps that run as processes have no limits on memory and thread count.",
                Fix = "On Linux, boot with systemd.unified_cgroup_hierarchy=1.",
            };

    private static Finding Language(Terminal terminal, string program, string artifact) =>
        terminal.FindProgram(program) is { } path
            ? new Finding(program, Standing.Ok, path)
            : new Finding(program, Standing.Unavailable, "Not found in the PATH.")
            {
                Means = $"Apps with an {artifact} cannot run here.",
            };

    private static string? Target(string? link) =>
        link is null
            ? null
            : File.ResolveLinkTarget(link, returnFinalTarget: true)?.FullName ?? link;
}
