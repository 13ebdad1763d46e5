using Waverless.Tools;

namespace Waverless.Apps.Reading;

/// <summary>Reads <c>tool: {description: TEXT, name: NAME, task: optional}</c>.</summary>
internal static class ToolReader
{
    public static ToolDeclaration Read(
        ManifestContext context,
        YamlEntry entry,
        FunctionManifest function
    )
    {
        var fields = Fields.Of(entry.Value, ManifestKeys.Tool, "'tool'", context.Errors);
        var name = context.Scalars.Text(fields["name"], ToolDeclaration.NameExpected);
        if (name is not null && !ToolDeclaration.IsName(name))
        {
            var reason = $"'{name}' is not the name of a tool";
            context.Errors.Add(fields["name"]!.Value, reason, ToolDeclaration.NameExpected);
        }

        if (function.Http.Any(trigger => trigger.IsCgi || trigger.Call == CallKind.Direct))
        {
            context.Errors.Add(
                entry.Key,
                "A function with 'answer: cgi' or 'call: direct' cannot be a tool",
                "a function that reads JSON and returns its result"
            );
        }

        return new()
        {
            Name = name,
            Description = context.Scalars.Text(fields["description"], "a sentence for agents"),
            Task = context.Scalars.Word(fields["task"], "optional", "required") switch
            {
                null => ToolTask.None,
                0 => ToolTask.Optional,
                _ => ToolTask.Required,
            },
        };
    }
}
