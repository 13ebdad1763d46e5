using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Waverless.Scripts.Compiler;

/// <summary>A compiled assembly in a package: the script, or one of its dependencies.</summary>
internal sealed class Library(string path, ScriptAssembly assembly, ModuleMetadata module)
{
    private readonly MetadataReader _metadata = module.GetMetadataReader();

    public ScriptAssembly Assembly => assembly;

    public MetadataReference Reference { get; } =
        AssemblyMetadata.Create(module).GetReference(display: path);

    /// <summary>Returns the libraries that the engine must load, beginning with the script.</summary>
    public static List<Library> ReadAll(List<CompilerFile> files, Report report)
    {
        var libraries = new List<Library>();
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var file in files.Where(one => one.IsLibrary).OrderBy(one => !IsEntry(one.Path)))
        {
            try
            {
                if (Read(file, files, report) is { } library)
                {
                    libraries.Add(library);
                    if (!names.Add(library.Assembly.Name))
                    {
                        report.Error(
                            file.Path,
                            $"The package has the assembly '{library.Assembly.Name}' twice."
                        );
                    }
                }
            }
            catch (Exception error)
                when (error
                        is BadImageFormatException
                            or InvalidOperationException
                            or OverflowException
                )
            {
                report.Error(file.Path, "The file is not a .NET library, or is damaged.");
            }
        }

        libraries.ForEach(library => library.CheckReferences(names, report));
        return libraries;
    }

    public List<CompiledFunction> FindFunctions(CSharpCompilation compilation, Report report)
    {
        if (compilation.GetAssemblyOrModuleSymbol(Reference) is not IAssemblySymbol symbol)
        {
            report.Error(path, "The library's metadata is damaged. Build the library again.");
            return [];
        }

        if (
            symbol
                .GetAttributes()
                .Any(one => one.AttributeClass?.Name == "ReferenceAssemblyAttribute")
        )
        {
            report.Error(
                path,
                "The file is a reference assembly without code. Deploy the file from 'bin'."
            );
        }

        foreach (var type in _metadata.UsedTypes(compilation).Where(type => type.Symbol is null))
        {
            report.Error(
                path,
                $"The library uses the type '{type.Name}', which is not available in scripts."
            );
        }

        foreach (var method in UnsupportedCode.NativeMethods(_metadata))
        {
            report.Error(
                path,
                $"'{method}' has [DllImport], but a script cannot call native code."
            );
        }

        return Functions.Find(symbol, method => method.MetadataToken, report);
    }

    private static bool IsEntry(string path) => path == CompilerRequest.EntryLibrary;

    private static Library? Read(CompilerFile file, List<CompilerFile> files, Report report)
    {
        using var image = new PEReader(new MemoryStream(file.Content));
        var metadata = image.GetMetadataReader();
        var definition = metadata.GetAssemblyDefinition();
        var name = metadata.GetString(definition.Name);
        if ((image.PEHeaders.CorHeader!.Flags & CorFlags.ILOnly) == 0)
        {
            report.Error(
                file.Path,
                "The library contains native code. Build it without ReadyToRun."
            );
        }

        // A build's output can contain translations and copies of the engine's assemblies.
        if (Framework.VersionOf(name) is not null || !definition.Culture.IsNil)
        {
            if (IsEntry(file.Path))
            {
                report.Error(
                    file.Path,
                    $"A script needs an assembly name other than '{name}', and no culture."
                );
            }

            return null;
        }

        var symbols = files.Find(one => one.Path == Path.ChangeExtension(file.Path, "pdb"));
        if (symbols is not null && !Matches(image, symbols.Content))
        {
            report.Warn(
                symbols.Path,
                $"The file is not the portable PDB of '{file.Path}', so stacks have no lines."
            );
            symbols = null;
        }

        return new(
            file.Path,
            new(name, file.Content, symbols?.Content),
            ModuleMetadata.CreateFromImage(file.Content)
        );
    }

    private static bool Matches(PEReader image, byte[] symbols)
    {
        try
        {
            using var provider = MetadataReaderProvider.FromPortablePdbStream(
                new MemoryStream(symbols)
            );
            return provider.GetMetadataReader().DebugMetadataHeader is { } header
                && image
                    .ReadDebugDirectory()
                    .Any(entry =>
                        entry.Type == DebugDirectoryEntryType.CodeView
                        && image.ReadCodeViewDebugDirectoryData(entry).Guid
                            == new BlobContentId(header.Id).Guid
                    );
        }
        catch (BadImageFormatException)
        {
            return false;
        }
    }

    private void CheckReferences(HashSet<string> deployed, Report report)
    {
        foreach (
            var reference in _metadata.AssemblyReferences.Select(_metadata.GetAssemblyReference)
        )
        {
            var name = _metadata.GetString(reference.Name);
            var version = Framework.VersionOf(name);
            if (
                version is not null
                && new Version(reference.Version.Major, reference.Version.Minor) > version
            )
            {
                report.Error(
                    path,
                    $"The library needs '{name}' {reference.Version.ToString(2)}, but scripts have "
                        + $"{version.ToString(2)}. Build it for that version or an older one."
                );
            }
            else if (version is null && !deployed.Contains(name))
            {
                // General-purpose libraries refer to parts of .NET that most of their callers never reach.
                var isOptional =
                    !IsEntry(path)
                    && (
                        name.StartsWith("System.", StringComparison.Ordinal)
                        || name == "Microsoft.CSharp"
                    );
                Action<string, string> add = isOptional ? report.Warn : report.Error;
                add(
                    path,
                    $"The library needs '{name}', which scripts do not have. Deploy '{name}.dll' with it."
                );
            }
        }
    }
}
