namespace Waverless.Apps;

/// <summary>Ways in which an HTTP request is passed to a function.</summary>
public enum CallKind
{
    /// <summary>
    /// The platform reads the request and calls the function (<c>call: indirect</c>).
    /// </summary>
    Indirect,

    /// <summary>
    /// The request is forwarded to the app's own HTTP server (<c>call: direct</c>).
    /// </summary>
    Direct,
}
