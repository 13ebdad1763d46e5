namespace Waverless.Views;

/// <summary>
/// Information about a node that administrators can read, as a JSON object. A view is available
/// over HTTP and to other nodes, even if the node itself has no HTTP endpoint. Views are read-only
/// and thread-safe.
/// </summary>
internal interface INodeView
{
    /// <summary>Path of the view below the management API, such as <c>invocations</c>.</summary>
    string Name { get; }

    /// <summary>
    /// Whether the view is available over HTTP. If false, only other nodes can read it.
    /// </summary>
    bool IsPublic => true;

    /// <summary>
    /// Merges the results of several nodes. Null if the view can only be read for one node.
    /// </summary>
    IViewMerge? Merge { get; }

    /// <summary>Reads the view. Errors in the query are returned, not thrown.</summary>
    ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct);
}
