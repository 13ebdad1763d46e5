using Waverless.Runtime.Managed;

namespace Waverless.Tools;

/// <summary>Declares functions as tools for agents.</summary>
public static class FunctionToolExtensions
{
    /// <summary>Offers the function to agents, like <see cref="ToolAttribute"/>.</summary>
    /// <param name="function">The function.</param>
    /// <param name="tool">Name, description and kind of the tool.</param>
    /// <exception cref="ArgumentException">The name or the kind is invalid.</exception>
    public static FunctionBuilder AsTool(this FunctionBuilder function, ToolDeclaration tool)
    {
        ArgumentNullException.ThrowIfNull(function);
        ArgumentNullException.ThrowIfNull(tool);
        var error =
            tool.Name is { } name && !ToolDeclaration.IsName(name)
                ? $"Its tool is named '{name}'; expected {ToolDeclaration.NameExpected}."
            : !Enum.IsDefined(tool.Task) ? $"'{tool.Task}' is not a value of ToolTask."
            : null;
        function.Change(declared =>
            error is null
                ? declared with
                {
                    Manifest = declared.Manifest with { Tool = tool },
                }
                : throw new ManifestEditor(declared.Address, declared.Manifest).Invalid(error)
        );
        return function;
    }
}
