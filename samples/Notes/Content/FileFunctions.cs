using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Notes.Content;

/// <summary>Files that belong to notes. They are stored as blobs.</summary>
[Functions("content", Json = typeof(ContentJson))]
internal sealed class FileFunctions
{
    private const int FilesMax = 20;
    private const int FileBytesMax = 10 * 1024 * 1024;

    private static readonly string[] _pictures =
    [
        "image/gif",
        "image/jpeg",
        "image/png",
        "image/webp",
    ];

    public static KvKey KeyOf(Guid note, string name) => $"file_{note}/{name}";

    [HttpTrigger("notes/{id:guid}/files/{name}", HttpVerb.Put), Function(Body = FileBytesMax)]
    [Writes<Note>, Writes("file_{}/{*}")]
    public static async Task<FunctionResponse> AttachAsync(
        Guid id,
        string name,
        ReadOnlyMemory<byte> content,
        [FromHeader(Name = "Content-Type")] string? type,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        if (await NoteFunctions.FindOwnAsync(id, user, context) is not { } note)
        {
            return NoteFunctions.Missing();
        }

        var others = note.Files.Where(file => file.Name != name).ToList();
        if (others.Count >= FilesMax)
        {
            return FunctionResponse.Problem(409, $"A note can have {FilesMax} files.");
        }

        // Browsers show pictures. They save other files, because those could contain scripts.
        var isPicture = _pictures.Contains(type);
        await context.SetBlobAsync(
            KeyOf(id, name),
            new MemoryStream(content.ToArray()),
            isPicture ? type : "application/octet-stream",
            isPicture ? null : name
        );
        note = note with { Files = [.. others, new(name, content.Length)] };
        await context.SaveAsync(note);
        return FunctionResponse.Json(note);
    }

    [AllowAnonymous]
    [HttpTrigger("notes/{id:guid}/files/{name}", HttpVerb.Get)]
    [Reads<Note>, Reads("file_{}/{*}")]
    public static async Task<FunctionResponse> DownloadAsync(
        Guid id,
        string name,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var note = await context.GetAsync(Note.KeyOf(id));
        return note?.CanBeReadBy(user.Identity?.Name) is true
            ? FunctionResponse.Blob(KeyOf(id, name))
            : NoteFunctions.Missing();
    }

    [HttpTrigger("notes/{id:guid}/files/{name}", HttpVerb.Delete)]
    [Writes<Note>, Deletes("file_{}/{*}")]
    public static async Task<FunctionResponse> DetachAsync(
        Guid id,
        string name,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        if (await NoteFunctions.FindOwnAsync(id, user, context) is not { } note)
        {
            return NoteFunctions.Missing();
        }

        await context.DeleteAsync(KeyOf(id, name));
        note = note with { Files = [.. note.Files.Where(file => file.Name != name)] };
        await context.SaveAsync(note);
        return FunctionResponse.Json(note);
    }
}
