using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps.Reading;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    private string? _contentType;

    /// <summary>Returns the options of the function's JSON context. Null if it has none.</summary>
    internal Func<JsonSerializerOptions>? Json { get; set; }

    /// <summary>Declares the function's JSON context, for the test host. For generated code.</summary>
    /// <param name="options">Returns the options of the context.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionBuilder UsesJson(Func<JsonSerializerOptions> options)
    {
        Json = options;
        return this;
    }

    /// <summary>
    /// Sets the media type of the text, bytes or JSON that the function returns. A response with a
    /// media type of its own, such as an <c>IResult</c>, keeps that type.
    /// </summary>
    /// <param name="mediaType">Media type, such as <c>text/html; charset=utf-8</c>.</param>
    public FunctionBuilder ContentType(string mediaType)
    {
        ArgumentNullException.ThrowIfNull(mediaType);
        _contentType = ContentTypeSyntax.IsValid(mediaType)
            ? mediaType
            : throw Invalid(
                $"'{mediaType}' is not a media type; expected {ContentTypeSyntax.Expected}."
            );
        return this;
    }

    /// <summary>
    /// Declares the members with <see cref="Waverless.Functions.SensitiveAttribute"/> in the function's
    /// JSON types. Needed only for types that are not in the function's signature.
    /// </summary>
    /// <param name="input">JSON metadata of the payload. Null to declare none.</param>
    /// <param name="output">JSON metadata of the response. Null to declare none.</param>
    public FunctionBuilder SensitiveJson(JsonTypeInfo? input, JsonTypeInfo? output) =>
        Sensitive([
            .. input is null ? [] : SensitiveContract.Of(input).AsPayload,
            .. output is null ? [] : SensitiveContract.Of(output).AsResponse,
        ]);
}
