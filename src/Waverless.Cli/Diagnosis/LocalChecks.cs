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
            MachineChecks.CheckRuntime(),
            MachineChecks.CheckQuic(),
            MachineChecks.CheckCriu(),
            CheckCrac(terminal),
            CheckCgroups(),
            MachineChecks.CheckFlush(folder, terminal.Time),
            .. Languages.Select(language =>
                CheckLanguage(terminal, language.Program, language.Artifact)
            ),
        ];

    private static Finding CheckCrac(Terminal terminal)
    {
        var home = terminal.GetVariable("JAVA_HOME") is { Length: > 0 } set
            ? set
            : Path.GetDirectoryName(
                Path.GetDirectoryName(ResolveLink(terminal.FindProgram("java")))
            );
        var isThere = home is not null && File.Exists(Path.Combine(home, "lib", CracProgram));
        return new Finding(
            "crac",
            FindingStatus.Unavailable,
            isThere ? $"The JDK in {home} supports CRaC." : "No JDK with CRaC was found."
        )
        {
            Impact = "Waverless creates checkpoints with CRIU and does not use CRaC.",
        };
    }

    private static Finding CheckCgroups() =>
        File.Exists(ControlGroups)
            ? new Finding("control groups", FindingStatus.Ok, "cgroup v2 is available.")
            : new Finding(
                "control groups",
                FindingStatus.Unavailable,
                "cgroup v2 is not available."
            )
            {
                Impact = "Apps that run as processes have no limits on memory and thread count.",
                Fix = "On Linux, boot with systemd.unified_cgroup_hierarchy=1.",
            };

    private static Finding CheckLanguage(Terminal terminal, string program, string artifact) =>
        terminal.FindProgram(program) is { } path
            ? new Finding(program, FindingStatus.Ok, path)
            : new Finding(program, FindingStatus.Unavailable, "Not found in the PATH.")
            {
                Impact = $"Apps with an {artifact} cannot run here.",
            };

    private static string? ResolveLink(string? link) =>
        link is null
            ? null
            : File.ResolveLinkTarget(link, returnFinalTarget: true)?.FullName ?? link;
}
