using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.AspNetCore.Endpoints;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Runs ASP.NET Core for the results and forms of functions. A function can run on another node or later
/// than its request, so this class uses an <see cref="HttpContext"/> of its own.
/// </summary>
internal sealed class WebFramework : IWebFramework
{
    private const string Reflection = "Binding an object to a form requires reflection.";

    /// <summary>Size from which a file is sent while it is read.</summary>
    private const int StreamedFromBytes = 1 << 20;

    /// <summary>
    /// Runs a result. The response is kept in memory until the function's writes are committed, unless
    /// it consists of server-sent events or is a large file.
    /// </summary>
    public async ValueTask<InvocationResult> RunAsync(FunctionContext context, object result)
    {
        var ct = context.NodeToken;
        var inner = (result as INestedHttpResult)?.Result ?? result;
        var http = new DefaultHttpContext
        {
            RequestServices =
                inner is IValueHttpResult ? ResultServices.For(context) : context.Services,
            RequestAborted = ct,
        };
        http.Request.PathBase = new PathString(context.Call.Request?.PathBase);
        var response = http.Response;
        if (
            inner is ChallengeHttpResult or ForbidHttpResult
            && context.Call.Request is { HttpPath: { } path } request
        )
        {
            // The page for signing in returns to this address.
            http.Request.Path = new PathString(path);
            http.Request.QueryString = new QueryString(
                request.HttpHead?.Query is { Length: > 0 } query ? $"?{query}" : null
            );
        }

        if (GenericTypes.ArgumentOf(inner.GetType(), typeof(ServerSentEventsResult<>)) is not null)
        {
            await using var events = await FunctionContextStreamExtensions.OpenEventsAsync(context);
            response.Body = events;
            await ((IResult)result).ExecuteAsync(http);
            return events.Result;
        }

        var isFile = inner is IFileHttpResult and not FileContentHttpResult;
        await using var body = new ResponseBody(context, null)
        {
            HeldBytesMax = isFile ? StreamedFromBytes : long.MaxValue,
            Describe = () => (response.ContentType, HeadOf(response)),
        };
        response.Body = body;
        await ((IResult)result).ExecuteAsync(http);
        await response.BodyWriter.FlushAsync(ct);
        await body.CompleteAsync();
        return result is CommittingResult ? body.Result.WithCommit() : body.Result;
    }

    public JsonSerializerOptions? JsonOptionsOf(IServiceProvider services) =>
        services
            .GetService<IOptions<Microsoft.AspNetCore.Http.Json.JsonOptions>>()
            ?.Value.SerializerOptions;

    public ManagedFunction AddFilters(ManagedFunction function, FunctionManifest manifest) =>
        EndpointFilters.Check(EndpointFilters.AddTo(function), manifest);

    public bool CustomizesProblems(IServiceProvider services) =>
        services.GetService<IOptions<ProblemDetailsOptions>>()?.Value.CustomizeProblemDetails
            is not null;

    public (object? Value, bool IsJson) ContentOf(object result) =>
        result switch
        {
            INestedHttpResult nested => ContentOf(nested.Result),
            IValueHttpResult json => (json.Value, true),
            _ => (result, false),
        };

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2026",
        Justification = "Native hosts do not start with a model."
    )]
    public T? ReadForm<T>(FunctionContext context, string name)
    {
        var form = FormBody.ToCollection(context.Form);
        if (typeof(T) == typeof(IFormCollection))
        {
            return (T)form;
        }

        if (typeof(T) == typeof(IFormFileCollection))
        {
            return (T)form.Files;
        }

        if (typeof(T) == typeof(IFormFile))
        {
            return (T?)form.Files.GetFile(name);
        }

        if (typeof(T) == typeof(IReadOnlyList<IFormFile>))
        {
            return (T)form.Files.GetFiles(name);
        }

        if (typeof(T) == typeof(List<string>))
        {
            return (T)(object)form[name].ToList();
        }

        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            throw new NotSupportedException(Reflection);
        }

        if (typeof(System.Collections.IEnumerable).IsAssignableFrom(typeof(T)))
        {
            return FormModel<T>.Read(context, form);
        }

        var withKeys = KeyCopies.FillForm(
            context,
            static member => FormModels.TypeOfMember(typeof(T), member)
        );
        return FormModel<T>.Read(context, FormBody.ToCollection(withKeys));
    }

    private static ResponseHead HeadOf(HttpResponse response)
    {
        // Results such as CreatedAtRoute prepend the scheme and host of the request, which are empty here.
        if (response.Headers.Location.ToString() is [':', '/', '/', .. var relative])
        {
            response.Headers.Location = relative;
        }

        var headers = response.Headers.Where(header => !HeaderRules.IsFraming(header.Key));
        return new ResponseHead(
            response.StatusCode,
            [
                .. headers.SelectMany(header =>
                    header.Value.Select(value => KeyValuePair.Create(header.Key, value ?? ""))
                ),
            ]
        );
    }

    /// <summary>
    /// Fills an object from a form by calling a minimal API handler that only keeps its argument.
    /// </summary>
    [RequiresUnreferencedCode(Reflection)]
    [RequiresDynamicCode(Reflection)]
    private static class FormModel<T>
    {
        private static readonly RequestDelegate _bind = RequestDelegateFactory
            .Create(
                static void ([FromForm] T model, HttpContext http) => http.Items[typeof(T)] = model,
                new RequestDelegateFactoryOptions { ThrowOnBadRequest = true }
            )
            .RequestDelegate;

        public static T? Read(FunctionContext context, IFormCollection form)
        {
            var http = new DefaultHttpContext { RequestServices = context.Services };
            http.Features.Set<IHttpRequestBodyDetectionFeature>(new HasBody());
            http.Request.ContentType = "multipart/form-data";
            http.Request.Form = form;

            // The handler completes synchronously, because the form is in memory.
            if (_bind(http).Exception?.InnerException is { } failure)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.BadPayload,
                    $"The form for '{context.Address}' does not match {TypeText.Of(typeof(T))}: "
                        + failure.Message
                );
            }

            var model = (T?)http.Items[typeof(T)];
            InputValidation.CheckJson(
                context,
                model,
                JsonSerializerOptions.Web.GetTypeInfo(typeof(T))
            );
            return model;
        }
    }

    private sealed class HasBody : IHttpRequestBodyDetectionFeature
    {
        public bool CanHaveBody => true;
    }
}
