using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Imports;

/// <summary>Adds the <see cref="MissingImports"/> to a project with implicit usings.</summary>
[Generator(LanguageNames.CSharp)]
internal sealed class ImportGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context) =>
        context.RegisterSourceOutput(
            Project.Of(context).Select(static (project, _) => project.Imports),
            static (output, imports) =>
            {
                if (imports is not null)
                {
                    output.AddSource("Waverless.Usings.g.cs", imports);
                }
            }
        );
}
