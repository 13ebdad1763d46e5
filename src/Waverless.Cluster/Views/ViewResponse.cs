namespace Waverless.Cluster.Views;

/// <summary>The result of a view: a JSON object or an error.</summary>
/// <param name="Json">The object in UTF-8. Empty if there is an error.</param>
/// <param name="Code">
/// The error code of the management API, such as <c>not_found</c>. Null on success.
/// </param>
/// <param name="Message">The error message. Null on success.</param>
internal readonly record struct ViewResponse(
    ReadOnlyMemory<byte> Json,
    string? Code = null,
    string? Message = null
)
{
    /// <summary>The requested item does not exist.</summary>
    public const string NotFound = "not_found";

    /// <summary>An argument is invalid.</summary>
    public const string BadRequest = "bad_request";

    /// <summary>The requested node does not respond.</summary>
    public const string NodeUnresponsive = "node_silent";

    public static ViewResponse Error(string code, string message) => new(default, code, message);
}
