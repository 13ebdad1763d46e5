namespace Waverless.Scripts.Compiler;

/// <summary>The assemblies that the engine has. Scripts are compiled against these very files.</summary>
internal static class Framework
{
    private static readonly List<MetadataReference> References = [];
    private static readonly Dictionary<string, Version> Versions = new(
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>A compilation without source. Derived compilations share its loaded symbols.</summary>
    public static CSharpCompilation Empty =>
        field ??= CSharpCompilation.Create(
            "app",
            references: References,
            options: new CSharpCompilationOptions(
                OutputKind.DynamicallyLinkedLibrary,
                optimizationLevel: OptimizationLevel.Release,
                allowUnsafe: true,
                warningLevel: 10,
                specificDiagnosticOptions:
                [
                    // Libraries for an older .NET refer to older versions of the framework.
                    new("CS1701", ReportDiagnostic.Suppress),
                    new("CS1702", ReportDiagnostic.Suppress),
                ],
                concurrentBuild: false,
                deterministic: true,
                nullableContextOptions: NullableContextOptions.Enable
            )
        );

    public static void Add(nint address, int length)
    {
        var module = ModuleMetadata.CreateFromImage(address, length);
        var reader = module.GetMetadataReader();
        var assembly = reader.GetAssemblyDefinition();
        Versions.Add(reader.GetString(assembly.Name), assembly.Version);
        References.Add(AssemblyMetadata.Create(module).GetReference());
    }

    /// <summary>Returns the version of an assembly. Null if the engine does not have the assembly.</summary>
    public static Version? VersionOf(string name) => Versions.GetValueOrDefault(name);

    /// <summary>Returns whether a type has a full name, such as <c>System.String</c>.</summary>
    public static bool Is(this ITypeSymbol? type, string name) =>
        type is not null
        && name.EndsWith(type.MetadataName, StringComparison.Ordinal)
        && name == $"{type.ContainingNamespace}.{type.MetadataName}";
}
