//! The attribute `#[dynflare_testkit::test]`. Rust requires a separate crate for it.

use proc_macro::TokenStream;
use quote::{ToTokens as _, quote};
use syn::spanned::Spanned as _;
use syn::{Block, Expr, ItemFn, Stmt, parse_macro_input, parse_quote_spanned};

/// Runs an async test with `dynflare_testkit::harness::run_test`, which gives it a time limit.
///
/// | argument | runtime |
/// |---|---|
/// | none | one thread |
/// | `start_paused` | one thread, whose clock jumps to the next timer when all tasks wait |
/// | `multi_thread` | two more threads, so that servers keep answering while the test blocks |
#[proc_macro_attribute]
pub fn test(argument: TokenStream, function: TokenStream) -> TokenStream {
    let builder = match argument.to_string().as_str() {
        "" => quote!(new_current_thread()),
        "start_paused" => quote!(new_current_thread().start_paused(true)),
        "multi_thread" => quote!(new_multi_thread().worker_threads(2)),
        other => panic!("expected `start_paused` or `multi_thread`, found `{other}`"),
    };

    let ItemFn { attrs, mut sig, mut block, .. } = parse_macro_input!(function);
    sig.asyncness = None;
    note_waiting_statements(&mut block);

    TokenStream::from(quote! {
        #[::core::prelude::v1::test]
        #(#attrs)*
        #sig {
            ::dynflare_testkit::harness::run_test(
                &mut ::tokio::runtime::Builder::#builder,
                ::core::pin::pin!(async #block),
            );
        }
    })
}

/// Calls `note_statement` before each statement that waits. A waiting future has no backtrace, so
/// the harness could not tell otherwise where a test hangs.
fn note_waiting_statements(block: &mut Block) {
    for mut statement in std::mem::take(&mut block.stmts) {
        let code = statement.to_token_stream().to_string();
        if code.contains("await") && !matches!(statement, Stmt::Item(_)) {
            block.stmts.push(parse_quote_spanned! { statement.span() =>
                ::dynflare_testkit::harness::note_statement(#code);
            });
        }

        if let Stmt::Expr(Expr::ForLoop(cases), _) = &mut statement {
            note_waiting_statements(&mut cases.body);
        }
        block.stmts.push(statement);
    }
}
