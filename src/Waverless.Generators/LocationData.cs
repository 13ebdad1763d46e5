using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace Waverless.Generators;

/// <summary>
/// A location in the source. Unlike <see cref="Location"/>, it does not keep the compilation in
/// memory.
/// </summary>
internal sealed record LocationData(string File, TextSpan Span, LinePositionSpan Lines)
{
    public static LocationData? Of(Location? location) =>
        location?.SourceTree is { } tree
            ? new LocationData(tree.FilePath, location.SourceSpan, location.GetLineSpan().Span)
            : null;

    public Location ToLocation() => Location.Create(File, Span, Lines);
}
