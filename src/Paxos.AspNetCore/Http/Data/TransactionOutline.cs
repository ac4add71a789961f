using System.Text;
using System.Text.Json;
using Paxos.Protocol.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// Checks a transaction's JSON without building it. Its objects need far more memory than its text, and do not tell null from absent.
/// </summary>
internal static class TransactionOutline
{
    private const int MaxLookups = RegisterCommand.Transaction.MaxLookups;
    private const int MaxLists = 3;
    private const int MaxFields = 8;

    // No valid transaction has such tokens. A few are left to the serializer, whose error names the field.
    private const int MaxStrayTokens = 100;

    /// <exception cref="ArgumentException">The text is no JSON, has a null guard, or has too many parts.</exception>
    public static void Check(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text, new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip });
        int lists = 0, checks = 0, steps = 0, items = 0, fields = 0, stray = 0;
        var isIf = false;
        ReadOnlySpan<byte> field = [];
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.Null && !field.IsEmpty)
                    CheckNull(field, isIf);
                field = reader.TokenType == JsonTokenType.PropertyName ? reader.ValueSpan : [];
                switch (reader.CurrentDepth, reader.TokenType)
                {
                    case (0, JsonTokenType.StartArray):
                        throw new ArgumentException("The transaction is invalid at $: this must be an object.");
                    case (1, JsonTokenType.PropertyName):
                        (isIf, items) = (reader.ValueSpan is [(byte)'i' or (byte)'I', ..], 0);
                        stray += ++lists > MaxLists ? MaxStrayTokens / 2 : 0;
                        break;
                    case (2, JsonTokenType.PropertyName):
                        // One item stands in place of its list.
                        items = -1;
                        stray++;
                        break;
                    case (2, not (JsonTokenType.EndObject or JsonTokenType.EndArray)):
                        (items, fields) = (items + 1, 0);
                        (checks, steps) = isIf ? (Math.Max(checks, items), steps) : (checks, Math.Max(steps, items));
                        break;
                    case (3, _) when ++fields > 2 * MaxFields:
                    case ( > 3, _):
                        stray++;
                        break;
                    default:
                        break;
                }
                if (checks + steps > MaxLookups)
                {
                    throw new ArgumentException($"The transaction has more than {MaxLookups} comparisons and steps in its longer branch. "
                        + "Split it into several transactions.");
                }
                if (stray > MaxStrayTokens)
                {
                    throw new ArgumentException("The transaction has too many fields, or nested ones. "
                        + "It takes the lists if, then and else. Their items are objects, whose fields are no lists or objects.");
                }
            }
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"The transaction is invalid in line {e.LineNumber + 1}: {Excerpt.OfMessage(e.Message)}", e);
        }
    }

    // A null often comes from a variable that was not set. It may stand only where it cannot lift a condition or a limit of a write.
    private static void CheckNull(ReadOnlySpan<byte> field, bool isIf)
    {
        var name = Excerpt.Of(Encoding.UTF8.GetString(field));
        if (isIf || RequestInputs.Letters(name) is not ("THEN" or "ELSE" or "TEXT" or "BASE64"))
            throw new ArgumentException($"The field '{name}' of the transaction is null. Give it a value, or leave it out.");
    }
}
