using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Permissions;
using Waverless.Runtime;

namespace Waverless.Experiments.Notes;

/// <summary>The app <c>content</c>: stores notes, and converts them to HTML.</summary>
[Functions("content", Json = typeof(NotesJson))]
internal sealed class NoteFunctions(TimeProvider time)
{
    [HttpTrigger("notes", HttpVerb.Post), Writes<Note>]
    public async Task<FunctionResponse> CreateAsync(
        NoteInput input,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var now = time.GetUtcNow();
        var id = Guid.CreateVersion7(now);
        var note = new Note(id, user.Identity!.Name!, input.Title, input.Text, input.Tags, now);
        await context.SaveAsync(note);
        return FunctionResponse.Created($"/content/notes/{id}", note);
    }

    [HttpTrigger("notes/{id:guid}", HttpVerb.Get), Reads<Note>, Calls("markdown/render")]
    public static async Task<FunctionResponse> ReadAsync(
        Guid id,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var note = await context.GetAsync(Note.KeyOf(id));
        if (note is null || note.Author != user.Identity!.Name)
        {
            return FunctionResponse.Problem(404, "There is no such note.");
        }

        var html = await context.CallAsync("markdown/render", Payload.FromText(note.Text));
        return html.IsCompleted
            ? FunctionResponse.Json(new NoteView(note, html.Text))
            : FunctionResponse.Problem(502, $"markdown/render ended with {html.Status}.");
    }
}

[Entity("note_{Id}", Json = typeof(NotesJson))]
internal sealed partial record Note(
    Guid Id,
    [property: Index] string Author,
    string Title,
    string Text,
    IReadOnlyList<string> Tags,
    DateTimeOffset Changed
);

internal sealed record NoteInput(
    [Required, StringLength(200)] string Title,
    [Required, StringLength(100_000)] string Text,
    [Required, MaxLength(20)] IReadOnlyList<string> Tags
);

internal sealed record NoteView(Note Note, string Html);
