using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Commands;

/// <summary>Creates commands that print a paged list of the management API.</summary>
internal static class ListCommand
{
    /// <summary>Creates a command that requests one page of a list and prints it.</summary>
    /// <param name="name">Name of the command.</param>
    /// <param name="description">One sentence that describes the command.</param>
    /// <param name="example">Complete command line as an example.</param>
    /// <param name="path">Path of the list, relative to the management API.</param>
    /// <param name="table">Converts a response to a table.</param>
    /// <param name="filters">
    /// Filter options. Their names equal the query parameters of the API.
    /// </param>
    public static ToolCommand Create(
        string name,
        string description,
        string example,
        string path,
        Func<JsonElement, TextTable> table,
        params Option<string?>[] filters
    )
    {
        var command = new ToolCommand(name, description, example);
        foreach (var filter in filters)
        {
            command.Add(filter);
        }

        command.Add(PageOptions.Limit);
        command.Add(PageOptions.After);
        return command.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of([
                    .. filters.Select(filter =>
                        (filter.Name.TrimStart('-'), (object?)run.Get(filter))
                    ),
                    ("limit", run.Get(PageOptions.Limit)),
                    ("after", run.Get(PageOptions.After)),
                ]);
                var answer = await run.Node.GetAsync(path, query, ct);
                run.Output.PrintResponse(answer, () => table(answer));
                run.NoteNext(answer);
            }
        );
    }
}
