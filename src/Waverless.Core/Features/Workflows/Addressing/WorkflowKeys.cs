using System.Text;

namespace Waverless.Workflows;

/// <summary>The system keys by which an id finds its workflow. Part of the disk format.</summary>
internal static class WorkflowKeys
{
    public const string StatusPrefix = "workflow/";

    public static byte[] StatusOf(string function, string id) =>
        Encoding.UTF8.GetBytes($"{StatusPrefix}{function}/{id}/");

    public static byte[] PointerOf(string function, string id) =>
        Encoding.UTF8.GetBytes($"workflow-pointer/{function}/{id}/");
}
