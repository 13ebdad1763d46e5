using System.Text.Json;
using Waverless.Hosting.Audit;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>audit</c>: the changes made through the management API, with the user who made them,
/// newest first.
/// </summary>
internal sealed class AuditView(AuditLog log) : INodeView
{
    private const string Entries = "entries";

    private static readonly MergedList Merged = new(Entries, AuditLog.Id, isDescending: true);

    public string Name => "audit";

    public IViewMerge? Merge => Merged;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (ViewPage.Read(query, out var page) is { } refused)
        {
            return new(refused);
        }

        var rest = log.Read()
            .Where(entry =>
                page.After is null || string.CompareOrdinal(IdOf(entry), page.After) < 0
            )
            .Take(page.Limit + 1)
            .ToList();
        return new(
            ViewResponse.Of(json =>
            {
                json.WriteStartArray(Entries);
                foreach (var entry in rest.Take(page.Limit))
                {
                    entry.WriteTo(json);
                }

                json.WriteEndArray();
                if (rest.Count > page.Limit)
                {
                    json.WriteString("next", IdOf(rest[page.Limit - 1]));
                }
            })
        );
    }

    private static string IdOf(JsonElement entry) => entry.GetProperty(AuditLog.Id).GetString()!;
}
