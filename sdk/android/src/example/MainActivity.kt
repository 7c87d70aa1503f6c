package com.example.scanner

import android.app.Activity
import android.content.Intent
import android.os.Bundle
import android.widget.Button
import com.journeyapps.barcodescanner.ScanIntentResult
import com.journeyapps.barcodescanner.ScanOptions
import java.util.concurrent.CompletableFuture
import muster.android.Muster
import muster.client.Client

const val LICENSE_KEY = "LICENSE_KEY"
const val VENDOR_KEY = "VENDOR_KEY"

// One client for the process: activities come and go.
private var license: CompletableFuture<Client>? = null

class MainActivity : Activity() {
    private lateinit var button: Button

    override fun onCreate(state: Bundle?) {
        super.onCreate(state)
        button = Button(this).apply { text = "Scan" }
        button.setOnClickListener { startActivityForResult(ScanOptions().createScanIntent(this), 1) }
        setContentView(button)
    }

    override fun onActivityResult(request: Int, result: Int, data: Intent?) {
        val code = ScanIntentResult.parseActivityResult(result, data).contents ?: return
        client().thenApplyAsync { client -> // off the main thread: counting waits for the disk
            client.reason().ifPresent { throw it }
            if (client.addCode("QR", code)) code else "$code again"
        }.whenComplete { text, error ->
            runOnUiThread { button.text = text ?: error.cause?.message }
        }
    }

    private fun client(): CompletableFuture<Client> =
        license?.takeUnless { it.isCompletedExceptionally }
            ?: Muster.start(this, LICENSE_KEY, VENDOR_KEY, "Reader", Muster.options(this).version(3))
                .also { license = it }
}
