namespace Waverless.Runtime;

/// <summary>Parts of an HTTP request that contain named values.</summary>
public enum RequestPart
{
    /// <summary>The query string.</summary>
    Query,

    /// <summary>
    /// The route parameters. If the request was sent to <c>/{app}/{function}</c>, the query string
    /// supplies these parameters.
    /// </summary>
    Route,

    /// <summary>The headers.</summary>
    Header,

    /// <summary>The fields of a form. Available only to functions that have a parameter for a form.</summary>
    Form,
}
