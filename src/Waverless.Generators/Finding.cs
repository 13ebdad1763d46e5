using Microsoft.CodeAnalysis;

namespace Waverless.Generators;

/// <summary>An error or a warning with its location in the source code.</summary>
internal sealed record Finding(
    DiagnosticDescriptor Descriptor,
    LocationData? LocationData,
    EquatableArray<string> Arguments
)
{
    public static Finding At(
        DiagnosticDescriptor descriptor,
        Location? location,
        params string[] arguments
    ) => new(descriptor, LocationData.Of(location), new EquatableArray<string>([.. arguments]));

    public Diagnostic ToDiagnostic() =>
        Diagnostic.Create(
            Descriptor,
            LocationData?.ToLocation() ?? Location.None,
            [.. Arguments.Cast<object>()]
        );
}
