using Waverless.Generators.Models;

namespace Waverless.Generators.Writing;

/// <summary>Writes the extension method that adds all functions of an assembly.</summary>
internal static class AddAllWriter
{
    public const string Method = "AddGeneratedFunctions";

    public const string Class =
        "Microsoft.Extensions.DependencyInjection.WaverlessGeneratedFunctions";

    /// <param name="sets">The classes with functions.</param>
    /// <param name="clients">The typed clients.</param>
    /// <param name="hasRival">Whether the method of another assembly is accessible too.</param>
    public static string Write(
        IEnumerable<FunctionSet> sets,
        IEnumerable<ClientModel> clients,
        bool hasRival
    )
    {
        var code = SetWriter
            .Begin()
            .Open("namespace Microsoft.Extensions.DependencyInjection")
            .Line("/// <summary>Adds .NET functions that are declared with attributes.</summary>")
            .MarkGenerated()
            .Open("internal static class WaverlessGeneratedFunctions")
            .Line(
                "/// <summary>Adds all functions of this assembly's classes with [Functions].</summary>"
            )
            .Open(
                $"public static {SetWriter.Builder} {Method}(this {SetWriter.Builder} waverless)"
            );
        foreach (var set in sets.OrderBy(set => set.GeneratedType, StringComparer.Ordinal))
        {
            code.Line($"{set.GeneratedType}.Add{set.Name}(waverless);");
        }

        foreach (var client in clients.OrderBy(client => client.Type, StringComparer.Ordinal))
        {
            code.Line(
                "global::Microsoft.Extensions.DependencyInjection.WaverlessBuilderExtensions"
                    + $".AddFunctionClient(waverless, static caller => new {client.Type}(caller));"
            );
        }

        code.Line("return waverless;").Close().Close().Close();
        if (hasRival)
        {
            WritePreferred(code);
        }

        return code.ToString();
    }

    // The compiler searches the global namespace before the namespaces that the file's directives import.
    private static void WritePreferred(CodeText code) =>
        code.Line()
            .MarkGenerated()
            .Open("internal static class WaverlessOwnFunctions")
            .Line(
                "/// <summary>Adds all functions of this assembly's classes with [Functions].</summary>"
            )
            .Line(
                $"public static {SetWriter.Builder} {Method}(this {SetWriter.Builder} waverless) =>"
            )
            .Line($"    global::{Class}.{Method}(waverless);")
            .Close();
}
