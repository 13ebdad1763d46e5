using System.Globalization;

namespace Waverless.Processes.ControlGroups;

/// <summary>
/// Parent control group, in which the node creates one group per process if the system allows it.
/// Thread-safe.
/// </summary>
internal sealed class ControlGroupParent
{
    /// <summary>
    /// Name of the child control group that the node moves its own process into. The move empties the
    /// parent group, which Linux requires before child groups can be used.
    /// </summary>
    public const string NodeGroup = "waverless-node";

    private const string Prefix = "waverless-";

    private static readonly (string Controller, string What)[] _controllers =
    [
        ("memory", "memory"),
        ("pids", "tasks"),
        ("cpu", "processors"),
    ];

    private readonly string? _folder;

    private ControlGroupParent(string? folder, IEnumerable<string> bounded, string summary) =>
        (_folder, LimitedResources, Summary) = (folder, [.. bounded], summary);

    /// <summary>Resources that are limited: "memory", "tasks" or "processors".</summary>
    public IReadOnlyList<string> LimitedResources { get; }

    /// <summary>
    /// Text that lists which resources are limited and explains why the other resources are not.
    /// </summary>
    public string Summary { get; }

    /// <summary>
    /// Finds and prepares the control group under which the node creates one group per process.
    /// </summary>
    /// <param name="own">Folder of the node's own control group. Null if there is none.</param>
    public static ControlGroupParent Open(string? own)
    {
        if (own is null)
        {
            return new(null, [], "no limits, because control groups (cgroup v2) are not mounted");
        }

        own = Path.GetFileName(own) == NodeGroup ? Path.GetDirectoryName(own)! : own;
        var tried = _controllers
            .Select(wanted => (wanted.What, Refusal: Enable(own, wanted.Controller)))
            .ToList();
        var bounded = tried.Where(bound => bound.Refusal is null).Select(bound => bound.What);
        var summary = string.Join(
            "; ",
            tried.Select(bound =>
                bound.Refusal is null
                    ? $"{bound.What} limited"
                    : $"{bound.What} not limited, because {bound.Refusal}"
            )
        );
        if (!bounded.Any())
        {
            return new(null, [], summary);
        }

        RemoveAbandoned(own);
        return new(own, bounded, summary);
    }

    /// <summary>
    /// Creates a control group for a process. Returns null if control groups are not available to
    /// the node.
    /// </summary>
    /// <exception cref="IOException">The system does not allow another control group.</exception>
    /// <exception cref="UnauthorizedAccessException">
    /// The node is no longer allowed to create control groups.
    /// </exception>
    public ControlGroup? Create(ResourceLimits bounds) =>
        _folder is null
            ? null
            : ControlGroup.Create(
                Path.Combine(
                    _folder,
                    $"{Prefix}{Environment.ProcessId}-{Path.GetRandomFileName()}"
                ),
                bounds
            );

    /// <summary>
    /// Enables a controller for child groups. Returns the reason if that is not possible, otherwise
    /// null.
    /// </summary>
    private static string? Enable(string own, string controller)
    {
        try
        {
            if (!ReadTokens(own, "cgroup.controllers").Contains(controller))
            {
                return $"the controller is not available in {own}";
            }

            if (!IsFree(own))
            {
                return $"{own} contains processes other than this node";
            }

            return
                ReadTokens(own, "cgroup.subtree_control").Contains(controller)
                || TryEnable(own, controller)
                ? null
                : $"the controller cannot be enabled below {own}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the current user is not allowed to modify {own}";
        }
    }

    /// <summary>
    /// Returns whether child groups of the node's control group can hold processes. Linux allows this
    /// only if the group is the root group or has no processes itself. If necessary, tries to move
    /// the node out of the group.
    /// </summary>
    /// <remarks>
    /// The root group is the only one without a <c>cgroup.type</c> file. Enabling a controller would
    /// not be a reliable test, because it can succeed even if the group has processes.
    /// </remarks>
    private static bool IsFree(string own) =>
        !File.Exists(Path.Combine(own, "cgroup.type"))
        || ReadTokens(own, "cgroup.procs").Length == 0
        || TryLeave(own);

    private static bool TryEnable(string own, string controller)
    {
        try
        {
            File.WriteAllText(Path.Combine(own, "cgroup.subtree_control"), $"+{controller}");
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Moves the node from its control group into a child group. Returns false without moving the
    /// node if its group contains other processes.
    /// </summary>
    private static bool TryLeave(string own)
    {
        var node = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        if (!ReadTokens(own, "cgroup.procs").SequenceEqual([node]))
        {
            return false;
        }

        var group = Directory.CreateDirectory(Path.Combine(own, NodeGroup));
        File.WriteAllText(Path.Combine(group.FullName, "cgroup.procs"), node);
        return true;
    }

    /// <summary>
    /// Removes the control groups that killed nodes have left behind. Groups that still contain
    /// processes remain.
    /// </summary>
    private static void RemoveAbandoned(string own)
    {
        foreach (var group in Directory.EnumerateDirectories(own, $"{Prefix}*-*"))
        {
            var node = Path.GetFileName(group).Split('-')[1];
            if (!Directory.Exists($"/proc/{node}"))
            {
                ControlGroup.TryRemove(group);
            }
        }
    }

    private static string[] ReadTokens(string folder, string file) =>
        File.ReadAllText(Path.Combine(folder, file))
            .Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
}
