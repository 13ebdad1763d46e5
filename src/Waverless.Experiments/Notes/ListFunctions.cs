using System.Security.Claims;
using System.Text.RegularExpressions;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Runtime;

namespace Waverless.Experiments.Notes;

/// <summary>
/// The app <c>lists</c>: lists and searches notes. A new note triggers the function that writes its entry,
/// and the entry triggers the function that writes its search terms.
/// </summary>
[Functions("lists", Json = typeof(NotesJson))]
internal static partial class ListFunctions
{
    private const int PageSize = 20;
    private const int ExcerptCharsMax = 200;

    [HttpTrigger(HttpVerb.Get), Reads<Entry>]
    public static async Task<IReadOnlyList<Entry>> MineAsync(
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var page = await context
            .Query<Entry>()
            .Where(Entry.By.Reader == user.Identity!.Name!)
            .OrderByDescending(Entry.By.Changed)
            .PageAsync(1, PageSize);
        return page.Items;
    }

    [HttpTrigger(HttpVerb.Get), Reads<Entry>, Reads<Term>]
    public static async Task<IReadOnlyList<Entry>> SearchAsync(
        string text,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var notes = await context
            .Query<Term>()
            .Where(Term.By.Reader == user.Identity!.Name!)
            .Where(Term.By.Text >= text)
            .Where(Term.By.Text < $"{text}\uffff")
            .AllAsync()
            .Select(term => term.Note)
            .ToHashSetAsync();
        List<Entry> entries = [];
        foreach (var note in notes.OrderDescending().Take(PageSize))
        {
            entries.Add((await context.GetAsync(Entry.KeyOf(user.Identity.Name!, note)))!);
        }

        return entries;
    }

    [KvTrigger("@content/note_{id}"), Writes<Entry>]
    public static async Task AddEntryAsync(Guid id, FunctionContext context)
    {
        var note = (await context.GetAsync(Note.KeyOf(id).In("content")))!;
        var excerpt = note.Text[..Math.Min(note.Text.Length, ExcerptCharsMax)];
        await context.SaveAsync(
            new Entry(note.Author, id, note.Title, excerpt, note.Tags, note.Changed)
        );
    }

    [KvTrigger("entry_{reader}_{id}"), Reads("@content/note_{}"), Writes<Term>]
    public static async Task AddTermsAsync(string reader, Guid id, FunctionContext context)
    {
        var note = (await context.GetAsync(Note.KeyOf(id).In("content")))!;
        var words = Word().Matches($"{note.Title} {note.Text}".ToLowerInvariant());
        foreach (var term in words.Select(word => word.Value).Union(note.Tags))
        {
            await context.SaveAsync(new Term(reader, term, id));
        }
    }

    [GeneratedRegex(@"[\p{L}\p{N}]{2,40}")]
    private static partial Regex Word();
}

/// <summary>A note in the list of a reader.</summary>
[Entity("entry_{Reader}_{Note}", Json = typeof(NotesJson))]
[Index(nameof(Reader), nameof(Changed))]
internal sealed partial record Entry(
    string Reader,
    [property: Index] Guid Note,
    string Title,
    string Excerpt,
    IReadOnlyList<string> Tags,
    DateTimeOffset Changed
);

/// <summary>A word or a tag by which a reader finds a note.</summary>
[Entity("term_{Reader}_{Text}_{Note}")]
[Index(nameof(Reader), nameof(Text))]
[Index(nameof(Reader), nameof(Note))]
internal sealed partial record Term(string Reader, string Text, Guid Note);
