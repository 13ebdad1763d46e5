using System.Text;

namespace Waverless.Events;

/// <summary>The tags of a piece of work.</summary>
/// <param name="Text">The stored form, with one line for each tag. Null if there are no tags.</param>
internal readonly record struct WorkTags(string? Text)
{
    public const int CountMax = 8;

    public const int CharsMax = 200;

    public string[] Items => Text?.Split('\n') ?? [];

    public static WorkTags In(Baggage baggage) => new(baggage[BaggageTag.Tags]);

    /// <exception cref="ArgumentException">A tag is invalid, or there are too many.</exception>
    public static WorkTags Of(IEnumerable<string>? tags)
    {
        var all = (tags ?? []).Distinct().ToList();
        foreach (var tag in all)
        {
            if (
                tag is not { Length: > 0 and <= CharsMax }
                || tag.Any(char.IsControl)
                || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(tag)) != tag
            )
            {
                throw new ArgumentException(
                    $"The tag '{tag}' is not valid; expected 1 to {CharsMax} printable characters."
                );
            }
        }

        return all.Count <= CountMax
            ? new(all is [] ? null : string.Join('\n', all))
            : throw new ArgumentException(
                $"The tag '{all[CountMax]}' exceeds the limit of {CountMax} tags. Use fewer tags."
            );
    }

    /// <inheritdoc cref="Of"/>
    public WorkTags Add(IEnumerable<string> tags) => Of([.. Items, .. tags]);

    /// <summary>Adds as many other tags as the limit allows.</summary>
    public WorkTags FillFrom(WorkTags other) =>
        other.Text is null ? this : new(string.Join('\n', Items.Union(other.Items).Take(CountMax)));

    /// <summary>Replaces the tags of a baggage, unless there are no tags to replace them with.</summary>
    public Baggage Over(Baggage baggage) =>
        Text is null ? baggage : baggage.With(BaggageTag.Tags, Text);

    public WorkContext Over(WorkContext context) =>
        Text is null ? context : context with { Baggage = Over(context.Baggage) };

    public EventRecord Over(EventRecord record) =>
        Text is null || this == In(record.Context.Baggage)
            ? record
            : record with
            {
                Context = Over(record.Context),
            };
}
