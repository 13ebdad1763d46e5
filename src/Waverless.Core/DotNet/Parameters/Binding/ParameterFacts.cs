namespace Waverless.Runtime.Managed;

/// <summary>How a type is read from the text of a route, a query string, a header or a form.</summary>
internal enum TextForm
{
    None,

    /// <summary>An enum, or a type that implements <c>IParsable</c>.</summary>
    Simple,

    /// <summary>A <c>Uri</c>, or a type that has only a <c>TryParse</c> method.</summary>
    TryParse,
    Array,
    StringValues,
}

/// <summary>How a type is read from the payload.</summary>
internal enum PayloadForm
{
    None,

    /// <summary>Text, bytes or a stream.</summary>
    Plain,
    Json,
}

/// <summary>The facts about a parameter that reflection or the compiler supplies.</summary>
/// <param name="ValueName">Name of the value in a request. Null if the parameter has no name.</param>
/// <param name="TypeName">Name of the type with its namespace.</param>
/// <param name="From">ASP.NET Core attribute without <c>From</c>, such as <c>Body</c>. Null for none.</param>
internal sealed record ParameterFacts(string? ValueName, string? TypeName, string? From)
{
    public bool IsOptional { get; init; }

    /// <summary>Whether the type is the function's context or one of its properties.</summary>
    public bool IsContext { get; init; }

    /// <summary>Whether the parameter has <c>[Inject]</c> or <c>[FromKeyedServices]</c>.</summary>
    public bool IsInjected { get; init; }

    /// <summary>Whether the type is known to be a service.</summary>
    public bool IsService { get; init; }

    public bool IsAbstract { get; init; }

    public bool IsEntity { get; init; }

    /// <summary>Whether a key trigger has a placeholder with the parameter's name.</summary>
    public bool IsInSomeKeys { get; init; }

    public bool IsInAllKeys { get; init; }

    public bool CanBeKeyPart { get; init; }

    public TextForm Text { get; init; }

    public PayloadForm Payload { get; init; }

    public bool IsList => Text is TextForm.Array or TextForm.StringValues;
}
